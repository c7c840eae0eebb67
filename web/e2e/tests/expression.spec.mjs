// Spoilers, the whole emoji set and closing a poll, by keyboard. With SHOTS, it takes pictures, also on a phone in Persian.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { phone, tap } from '../fixtures/finger.mjs'
import { until } from '../fixtures/member.mjs'
import { composer, log, row } from '../fixtures/page.mjs'
import { open, startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const shot = (page, name) => (process.env.SHOTS ? page.screenshot({ path: `${process.env.SHOTS}/text-${name}.png`, animations: 'disabled' }) : undefined)
const button = (within, name) => within.getByRole('button', { name, exact: true })
const focused = (page) => page.evaluate(() => document.activeElement.textContent)

async function spoilers({ page, bob, id }) {
  const sent = await bob.call('POST', `/chats/${id}/messages`, { text: 'It was ||the **gardener**||, see ||https://example.org/gardener||' })
  await bob.call('POST', `/chats/${id}/messages`, { text: 'Really? a || b', reply_to: sent.id })
  await row(page, 'a || b').getByText('It was ▒▒▒, see ▒▒▒').waitFor()
  assert.doesNotMatch(await page.content(), /gardener/)
  await until('bob can find it', async () => (await bob.call('GET', '/search?q=was')).hits.length > 0)
  assert.deepEqual((await bob.call('GET', '/search?q=gardener')).hits, [])
  assert.deepEqual((await bob.call('GET', '/search?q=was')).hits.map((hit) => hit.snippet), ['It was ▒▒▒, see ▒▒▒'])
  await button(page, 'Show spoiler').first().press('Enter')
  await until('the focus is on what was hidden', async () => (await focused(page)) === 'the gardener')
  assert.equal(await button(page, 'Show spoiler').count(), 1)
}

async function poll({ page, bob, id }) {
  await bob.call('POST', `/chats/${id}/polls`, { question: 'What to bring?', options: ['Tea', 'Bread'], several: true })
  const sent = await bob.call('POST', `/chats/${id}/polls`, { question: 'Which way?', options: ['Almweg', 'Ridge'] })
  const way = row(page, 'Which way?')
  await way.getByText('Poll · Choose one', { exact: true }).waitFor()
  await way.getByRole('button', { name: /Almweg/ }).press('Enter')
  await way.getByRole('button', { name: /Almweg/, pressed: true }).waitFor()
  await button(way, 'Close poll…').press('Enter')
  assert.deepEqual(await axe(page, 'spoilers and polls'), [])
  await shot(page, 'poll')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await way.getByText(/Closed by/).waitFor()
  assert.ok(await way.getByRole('button', { name: /Ridge/ }).isDisabled())
  await until('bob finds the closed poll by a part of an answer', async () => (await bob.call('GET', '/search?q=weg')).hits[0]?.message === sent.id)
}

async function emoji({ page }) {
  const field = page.getByLabel('Find an emoji')
  await button(page, 'Emoji').press('Enter')
  await button(page, 'Flags').click()
  await until('the flags are in view', async () => (await button(page, 'Flags').getAttribute('aria-current')) === 'true')
  await field.press('ArrowDown')
  assert.equal(await focused(page), '🏁')
  await shot(page, 'flags')
  await page.keyboard.press('Home')
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('ArrowRight')
  await page.keyboard.press('ArrowUp')
  assert.equal(await focused(page), '😃')
  await field.fill('xyzzy')
  await page.getByText('No emoji found.').waitFor()
  await page.getByLabel('Skin tone', { exact: true }).selectOption('4')
  await field.fill('waving hand')
  assert.deepEqual(await axe(page, 'emoji'), [])
  await field.press('Enter')
  await until('it is in the field', async () => (await composer(page).inputValue()) === '👋🏾')
  await field.press('Enter')
  await until('the picker has stayed open', async () => (await composer(page).inputValue()) === '👋🏾👋🏾')
  await field.press('Escape')
  await field.waitFor({ state: 'detached' })

  await log(page).locator('[data-message]').last().press('+')
  await page.getByRole('group', { name: 'Recently used' }).getByText('👋🏾').waitFor()
  await shot(page, 'react')
  await field.fill('keycap 1')
  await field.press('Enter')
  await page.getByRole('button', { name: /^1️⃣ 1 by you/ }).waitFor()
  await until('the message has the focus again', () => page.evaluate(() => document.activeElement.matches('[data-message]')))
}

async function inOtherLanguages({ browser, nodes, watch, page }) {
  await page.evaluate(() => localStorage.setItem('language', 'de'))
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.reload()
  const field = page.locator('.composer textarea')
  await field.fill('')
  await field.pressSequentially(':Igel')
  await page.getByRole('option', { name: /Igel/ }).first().waitFor()
  await shot(page, 'german')
  await field.press('Tab')
  assert.equal(await field.inputValue(), '🦔 ')
  await page.locator('.bar .icon-search').click()
  await page.locator('.search .fold-button').click()
  const days = page.locator('.search-day input')
  await days.nth(1).waitFor()
  const tops = await days.evaluateAll((all) => all.map((day) => day.getBoundingClientRect().top)) // at one moment
  assert.equal(tops[0], tops.at(-1))
  await shot(page, 'search')
  if (!process.env.SHOTS) return
  const { page: small } = await phone(browser, nodes.urls.bob, 'phone', watch, { locale: 'fa', colorScheme: 'dark' })
  await small.locator('.poll').first().waitFor()
  await shot(small, 'phone')
  await tap(small.locator('.composer-emoji'))
  await small.locator('.emoji-groups').waitFor()
  await shot(small, 'phone-emoji')
}

test.use({ guests: ['bob'] })

test('expression', async ({ browser, nodes, step, watch }) => {
  const chat = await startChat(nodes)
  const scene = { ...chat, browser, nodes, watch, page: await open(browser, nodes.urls.alice, 'alice', watch) }
  step('expression: a spoiler is nowhere in the page until it is opened')
  await spoilers(scene)
  step('expression: the founder closes a poll')
  await poll(scene)
  step('expression: all emoji, by keyboard')
  await emoji(scene)
  step('expression: in German')
  await inOtherLanguages(scene)
})
