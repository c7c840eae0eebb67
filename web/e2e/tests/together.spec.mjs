// What a group does with its messages, with real nodes: it finds them again, and decides.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { catchUp, log, row } from '../fixtures/page.mjs'
import { saveChat, savedPages } from '../fixtures/savedChat.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
/** More than are in the DOM at once. */
const MANY = 250
/** ROWS_LIMIT in src/state/span.ts. */
const ROWS_LIMIT = 200

async function open(browser, url, name, watch) {
  const context = await browser.newContext({ viewport: { width: 1100, height: 760 }, locale: 'en-GB' })
  const page = await context.newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, name)
  await page.goto(url)
  return page
}

/** Turns the wheel until an edge is reached. Returns the positions that were visible, and how many messages were in the DOM at most. */
async function turned(page, by, edge) {
  const seen = new Set()
  let most = 0
  await log(page).hover()
  await until(`position ${edge} is visible`, async () => {
    const { visible, count } = await log(page).evaluate((list) => new Promise((resolve) => {
      requestAnimationFrame(() => {
        const box = list.getBoundingClientRect()
        const all = [...list.querySelectorAll('[data-message]')]
        const inside = all.filter((each) => each.getBoundingClientRect().bottom > box.top && each.getBoundingClientRect().top < box.bottom)
        resolve({ count: all.length, visible: inside.map((each) => Number(each.dataset.position)) })
      })
    }))
    visible.forEach((position) => seen.add(position))
    most = Math.max(most, count)
    if (!seen.has(edge)) await page.mouse.wheel(0, by)
    return seen.has(edge)
  })
  return { seen, most }
}

async function scrolling({ alice, others, id, step }) {
  step('together: from the newest message to the first and back, with few of them in the DOM')
  const { position } = await others.alice.call('GET', `/chats/${id}`)
  for (const [by, edge] of [[-300, 1], [300, position]]) {
    const { seen, most } = await turned(alice, by, edge)
    assert.ok(most <= ROWS_LIMIT, `${most} messages were in the DOM`)
    assert.equal(seen.size, position, 'some messages were never visible')
  }
}

async function searching({ alice, others, id, step }) {
  step('together: an old message is found by a part of it, and jumped to')
  await others.bob.call('POST', `/chats/${id}/messages`, { text: 'The ferry to Ærø leaves at 東京 time <b>8:15</b>' })
  for (let n = 1; n <= MANY; n++) await others.bob.call('POST', `/chats/${id}/messages`, { text: `news ${n}.` })
  await catchUp(alice, row(alice, `news ${MANY}.`))
  await alice.reload() // the page has only the latest messages then
  await row(alice, `news ${MANY}.`).waitFor()
  await scrolling({ alice, others, id, step })
  await alice.keyboard.press('Control+f')
  const field = alice.getByRole('combobox', { name: 'Words in a message' })
  await field.fill('ferr lea')
  await alice.getByText('1 message found').waitFor()
  await alice.getByRole('option', { name: /The ferry/ }).locator('mark', { hasText: 'ferry' }).waitFor()
  assert.deepEqual(await axe(alice, 'search'), [])
  if (process.env.SHOTS) await alice.screenshot({ path: `${process.env.SHOTS}/search.png` })
  await field.fill('東京')
  await alice.getByRole('option', { name: /The ferry/ }).locator('mark', { hasText: '東京' }).waitFor()
  await alice.keyboard.press('Enter')
  const found = row(alice, 'The ferry')
  await until('it has the focus', async () => await found.evaluate((element) => element === document.activeElement).catch(() => false))
  assert.equal(await row(alice, `news ${MANY}.`).count(), 0)
  await alice.getByRole('button', { name: /^Latest messages$|^\d+ new$/ }).click()
  await log(alice).getByText(`news ${MANY}.`).waitFor()
}

async function answering({ alice, others, id, step }) {
  step('together: the quote in a reply leads to an old message that the page has not loaded')
  const { messages: [oldest] } = await others.bob.call('GET', `/chats/${id}/messages?after=1&limit=1`)
  await others.bob.call('POST', `/chats/${id}/messages`, { text: 'about that', reply_to: oldest.id })
  await alice.reload()
  await row(alice, 'about that').getByRole('button', { name: /^In reply to bob The ferry/ }).click()
  await until('it has the focus', () => alice.evaluate((message) => document.activeElement?.dataset.message === message, oldest.id))
}

async function saving({ alice, step }) {
  step('together: the chat is saved as a page, which runs nothing')
  const file = await saveChat(alice)
  const page = await alice.context().newPage()
  await page.setContent(await readFile(file, 'utf8'))
  assert.deepEqual(await axe(page, 'index of a saved chat'), [])
  const pages = await Promise.all(savedPages(file).map((path) => readFile(path, 'utf8')))
  await page.setContent(pages.findLast((text) => text.includes('8:15')) ?? '')
  await page.locator('p', { hasText: '<b>8:15</b>' }).waitFor()
  await page.locator('a.reply', { hasText: '<b>8:15</b>' }).waitFor()
  assert.deepEqual(await axe(page, 'saved chat'), [])
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/saved.png` })
  await page.close()
}

async function deciding({ alice, others, id, step }) {
  step('together: four people claim three tickets at once; all see the same names')
  await alice.getByRole('button', { name: 'Add a file or poll' }).click()
  await alice.getByRole('menuitem', { name: 'New poll or list' }).click()
  await alice.getByLabel('Question or title').fill('Three tickets')
  await alice.getByLabel('Options, one on each line').fill('opera')
  await alice.getByLabel('First come, first served').click()
  await alice.getByLabel('How many people can have each option').fill('3')
  assert.deepEqual(await axe(alice, 'new poll'), [])
  await alice.getByRole('dialog').getByRole('button', { name: 'Send' }).click()
  const option = row(alice, 'Three tickets').getByRole('button', { name: /opera/ })
  await option.waitFor()
  const pollOf = async (who) => (await who.call('GET', `/chats/${id}/messages?limit=3`)).messages.find((each) => each.poll !== undefined)
  await until('all have the list', async () => (await Promise.all(Object.values(others).map(pollOf))).every((each) => each?.position))
  const { id: message } = await pollOf(others.bob)
  await Promise.all([option.click(), ...['bob', 'carol', 'dora'].map((name) => others[name].call('POST', `/chats/${id}/polls/${message}/choices`, { option: 'opera' }))])
  const results = async () => (await Promise.all(Object.values(others).map(pollOf))).map(({ poll }) => JSON.stringify(poll.options))
  await until('all see three names and a fourth', async () => {
    const [first, ...rest] = await results()
    const [{ by, late }] = JSON.parse(first)
    return by.length === 3 && late?.length === 1 && rest.every((each) => each === first)
  })
  await row(alice, 'Three tickets').getByRole('button', { name: /3 of 3.*Next in line/ }).waitFor()
  assert.deepEqual(await axe(alice, 'poll'), [])
  if (process.env.SHOTS) await alice.screenshot({ path: `${process.env.SHOTS}/poll.png` })
}

test.use({ guests: ['bob', 'carol', 'dora'] })

test('together', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const others = Object.fromEntries(Object.entries(nodes.urls).map(([name, url]) => [name, member(url)]))
  await until('both are in', async () => (await others.alice.call('GET', '/chats')).chats[0]?.members.length === 4)
  const [{ id }] = (await others.alice.call('GET', '/chats')).chats
  await others.alice.start(id)
  await until('the chat is live', async () => (await others.bob.call('GET', `/chats/${id}`)).phase === 'live')
  const alice = await open(browser, nodes.urls.alice, 'alice', watch)
  await deciding({ alice, others, id, step })
  await searching({ alice, others, id, step })
  await answering({ alice, others, id, step })
  await saving({ alice, step })
})
