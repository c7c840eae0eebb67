// What people do without thinking: they click the second hit, type after a click, and reload with many chats.
import assert from 'node:assert/strict'
import { member, until } from '../fixtures/member.mjs'
import { composer, row } from '../fixtures/page.mjs'
import { open, startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

test.use({ guests: ['bob'] })

test('habits', async ({ browser, nodes, step, watch }) => {
  const [alice, { id }] = [member(nodes.urls.alice), await startChat(nodes)]
  const write = (chat, text) => alice.call('POST', `/chats/${chat}/messages`, { text })
  for (const text of ['the first duck', 'the second duck']) await write(id, text)
  const page = await open(browser, nodes.urls.alice, 'alice', watch)

  step('habits: typing after a click on a message goes to the field')
  await row(page, 'the second duck').getByText('the second duck').click()
  await page.keyboard.type('See you later')
  assert.equal(await composer(page).inputValue(), 'See you later')
  await composer(page).fill('')

  step('habits: the second hit of a search opens')
  await page.locator('.bar .icon-search').click()
  await page.getByRole('combobox', { name: 'Words in a message' }).fill('duck')
  await page.locator('.search-hit').nth(1).click()
  await page.getByText('2 of 2', { exact: true }).waitFor()
  await page.getByRole('button', { name: 'Close the search' }).click()
  await page.locator('.search').waitFor({ state: 'detached' })
  await row(page, 'the first duck').waitFor()

  step('habits: after a reload, 30 chats are in the order of their last messages')
  const chats = [id]
  while (chats.length < 30) chats.push((await alice.call('POST', '/chats', { title: `Chat ${chats.length}` })).id)
  const newestFirst = []
  for (const n of chats.keys()) {
    const { sent_at: sent } = await write(chats[(n * 7 + 10) % chats.length], `note ${n}.`)
    newestFirst.unshift(`note ${n}.`)
    await until('the clock has moved on', () => Date.now() > Date.parse(sent))
  }
  await page.reload()
  await until('the list is in order', async () => String((await page.locator('.list-chats').textContent()).match(/note \d+\./g)) === String(newestFirst))
})
