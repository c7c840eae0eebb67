// Finding things in a long chat, and the way back: the search beside the chat and on a phone, and the place that a chat keeps.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { phone, tap } from '../fixtures/finger.mjs'
import { member, until } from '../fixtures/member.mjs'
import { catchUp, chatIn, log, row } from '../fixtures/page.mjs'
import { open, startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

/** More than the page loads at once, with a duck in every second one. */
const MANY = 240

const button = (page, name) => page.getByRole('button', { name, exact: true })
const field = (page) => page.getByRole('combobox', { name: 'Words in a message' })

/** Returns the text of the first message whose middle is visible. */
const topOf = (page) => log(page).evaluate((list) => (
  [...list.querySelectorAll('[data-message]')].find((it) => it.offsetTop + it.offsetHeight / 2 > list.scrollTop)?.querySelector('.text').textContent
))

const inView = (page, text) => until(`“${text}” is in view`, () => log(page).evaluate((list, wanted) => (
  [...list.querySelectorAll('[data-message]')].some((it) => it.textContent.includes(wanted) && it.offsetTop >= list.scrollTop && it.offsetTop < list.scrollTop + list.clientHeight)
), text))

async function look(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/finding-${name}.png` })
}

async function beside({ page, step }) {
  step('finding: the search goes on past its first page, beside the chat')
  await page.keyboard.press('Control+f')
  await field(page).fill('duck')
  await page.getByText('More than 50 messages found').waitFor()
  await until('all are loaded', async () => {
    await page.locator('.search-list').evaluate((list) => list.scrollTo(0, list.scrollHeight))
    return page.getByText(`${MANY / 2} messages found`, { exact: true }).isVisible()
  })
  await page.getByRole('option', { name: /duck 40\./ }).click()
  await inView(page, 'duck 40.')
  await button(page, 'Next result').press('Enter')
  await page.getByText('102 of 120').waitFor()
  await page.keyboard.press('Enter')
  await page.getByText('103 of 120').waitFor()
  await inView(page, 'duck 36.')
  await look(page, 'beside')

  step('finding: the chat keeps its place')
  const place = await topOf(page)
  await button(page, 'Close the search').click()
  await chatIn(page, /Elsewhere/).click()
  await row(page, 'a goose').waitFor()
  await chatIn(page, /duck 240/).click()
  await until('the chat is where it was', async () => (await topOf(page)) === place)
}

async function wayBack({ page, step }) {
  step('finding: the query is kept, and a jump has a way back')
  const place = await topOf(page)
  await page.keyboard.press('Control+f')
  assert.equal(await field(page).inputValue(), 'duck')
  await page.getByRole('option', { name: /duck 200\./ }).click()
  await inView(page, 'duck 200.')
  await button(page, 'Back to where you were').click()
  await until('the chat is where it was', async () => (await topOf(page)) === place)

  step('finding: also from another chat')
  await field(page).fill('goose')
  await button(page, 'Search all chats').click()
  await page.getByRole('option', { name: /goose/ }).click()
  await row(page, 'a goose').waitFor()
  await button(page, 'Back to where you were').click()
  await until('the chat is where it was', async () => (await topOf(page)) === place)
  await field(page).press('Escape')
  await page.locator('.search').waitFor({ state: 'detached' })

  step('finding: the day floats while the list moves')
  await log(page).hover()
  let by = 40
  await until('the day is shown', async () => {
    await page.mouse.wheel(0, (by = -by))
    return page.locator('.floating-day[data-day]').isVisible()
  })
}

async function inMenu({ page, step }) {
  step('finding: the keyboard leads into a group of a menu, and out again')
  const reach = async (key, name) => {
    await page.keyboard.press(key)
    await page.locator('[role^=menuitem]:focus', { hasText: name }).waitFor()
  }
  await button(page, 'More').focus()
  await reach('Enter', 'Chat details')
  await reach('End', 'Manage chat')
  await reach('Enter', 'Save as a file')
  await reach('ArrowDown', 'Import a chat')
  await reach('ArrowDown', 'Start this group anew')
  await reach('ArrowDown', 'Clear history')
  await look(page, 'menu')
  await reach('ArrowLeft', 'Manage chat')
  await reach('ArrowUp', 'Archive')
  await page.keyboard.press('Escape')
  await page.getByRole('menu').waitFor({ state: 'detached' })
}

async function onPhone({ browser, nodes, watch, step }) {
  step('finding: on a phone, a bar steps through the hits')
  const { page } = await phone(browser, nodes.urls.alice, 'phone', watch, { colorScheme: 'dark' })
  await tap(chatIn(page, /duck 240/))
  await tap(button(page, 'More'))
  await tap(page.getByRole('menuitem', { name: 'Search messages' }))
  await field(page).fill('duck')
  await page.getByText('More than 50 messages found').waitFor()
  await look(page, 'phone')
  assert.ok(await page.locator('.search-hit').first().evaluate((hit) => hit.scrollHeight <= hit.clientHeight), 'the hits overlap')
  await tap(page.getByRole('option', { name: /duck 180\./ }))
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await tap(button(page, 'Next result'))
  await page.getByText('32 of more than 50').waitFor()
  await inView(page, 'duck 178.')
  await look(page, 'steps')
  await tap(button(page, 'Back to where you were'))
  await inView(page, `duck ${MANY}.`)
}

async function inThread({ page, alice, bob, id, step }) {
  step('finding: going to the latest messages ends the way back')
  await page.keyboard.press('Control+f')
  await field(page).fill('duck 190')
  await page.getByRole('option', { name: /duck 190\./ }).click()
  await inView(page, 'duck 190.')
  await field(page).press('Escape')
  await button(page, 'Back to where you were').waitFor()
  await button(page, 'Latest messages').click()
  await button(page, 'Back to where you were').waitFor({ state: 'detached' })

  step('finding: a reply that is seen in its open thread is read')
  const root = await row(page, `duck ${MANY}.`).getAttribute('data-message')
  const reply = (text) => bob.call('POST', `/chats/${id}/messages`, { text, reply_to: root })
  await until('bob has all', async () => (await bob.call('GET', `/chats/${id}`)).position >= MANY)
  await reply('quack')
  await page.locator('.replies').click()
  const replies = page.getByRole('log', { name: 'Replies' })
  await replies.getByText('quack').waitFor()
  await reply('and again')
  await replies.getByText('and again').waitFor()
  await until('it is read', async () => (await alice.call('GET', `/chats/${id}`)).desk.read_position === MANY + 2)
}

test.use({ guests: ['bob'] })

test('finding', async ({ browser, nodes, step, watch }) => {
  const [alice, { bob, id }] = [member(nodes.urls.alice), await startChat(nodes)]
  for (let n = 1; n <= MANY; n++) await alice.call('POST', `/chats/${id}/messages`, { text: `${n % 2 === 0 ? 'duck' : 'note'} ${n}.` })
  await until('all are settled', async () => (await alice.call('GET', `/chats/${id}`)).position >= MANY)
  const page = await open(browser, nodes.urls.alice, 'alice', watch)
  await catchUp(page, row(page, `duck ${MANY}.`))
  const other = await alice.call('POST', '/chats', { title: 'Elsewhere' })
  await alice.call('POST', `/chats/${other.id}/messages`, { text: 'a goose' })
  await beside({ page, step })
  await wayBack({ page, step })
  await inMenu({ page, step })
  await onPhone({ browser, nodes, watch, step })
  await inThread({ page, alice, bob, id, step })
})
