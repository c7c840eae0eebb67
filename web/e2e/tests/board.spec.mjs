// An admin pins messages and lets only admins post; a member sees both, by keyboard. With SHOTS, it saves pictures of each screen.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, closePanel, composer, openDetails, row } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const MEETING = 'We meet on Saturday at ten, at the old bridge. Bring oats or peas, because bread is bad for ducks, and boots if it rains.'

const bar = (page) => page.locator('.pinned-bar .pinned-item')

async function check(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (process.env.SHOTS !== undefined) await page.screenshot({ path: `${process.env.SHOTS}/board-${name}.png` })
}

test.use({ guests: ['bob'], lobby: false })

test('board', async ({ browser, nodes, watch, step }) => {
  const admin = member(nodes.urls.alice)
  const { id } = await admin.call('POST', '/chats', { title: 'Duck pond' })
  const { link } = await admin.call('POST', `/chats/${id}/invites`, {})
  const guest = member(nodes.urls.bob)
  await guest.call('POST', '/joins', { link })
  await until('bob is in', async () => (await guest.call('GET', '/chats')).chats.length === 1)
  const open = async (name, options) => {
    const page = await (await browser.newContext(options)).newPage()
    page.setDefaultTimeout(60_000)
    watch(page, name)
    await page.goto(nodes.urls[name])
    if (options.hasTouch === true) await page.locator('.list-title:visible, .bar-title:visible').first().waitFor()
    if (options.hasTouch === true && (await page.locator('.bar-title:visible').count()) === 0) await chatIn(page, 'Duck pond').first().click()
    return page
  }
  const send = (text) => admin.call('POST', `/chats/${id}/messages`, { text })
  const first = await send(MEETING)
  await admin.call('PUT', `/chats/${id}/messages/${first.id}/pin`)
  await Promise.all(Array.from({ length: 25 }, (_, at) => send(`quack ${at}`)))
  await send('The key is under the mat')
  const [alice, bob] = await Promise.all([open('alice', { viewport: { width: 1100, height: 700 } }), open('bob', { viewport: { width: 1100, height: 700 } })])

  await row(alice, 'under the mat').focus()
  await alice.keyboard.press('m')
  await alice.getByRole('menuitem', { name: 'Pin', exact: true }).press('Enter')
  await bar(bob).getByText('Pinned message 1 of 2').waitFor()
  await bar(alice).getByText('under the mat').waitFor()
  await bar(alice).press('Enter')
  await bar(alice).getByText('old bridge').waitFor()
  await bar(alice).press('Enter')
  await until('the pinned message is on the screen', () => row(alice, 'old bridge').evaluate((element) => element.getBoundingClientRect().top > 0))
  step('the bar goes to each pinned message in turn')

  await openDetails(alice, 'Chat settings')
  await alice.getByRole('checkbox', { name: 'Only admins can post' }).press('Space')
  await bob.getByText('Only admins can post in this chat').waitFor()
  assert.equal(await composer(bob).count(), 0)
  await check(alice, 'switch')
  await closePanel(alice)
  await check(bob, 'member')
  const phone = await open('bob', { viewport: { width: 375, height: 700 }, locale: 'fa', colorScheme: 'dark', hasTouch: true })
  await bar(phone).waitFor()
  await check(phone, 'phone')
  await phone.locator('.pinned-bar > .icon-button').click()
  await phone.getByRole('dialog').waitFor()
  await check(phone, 'phone-list')
  step('a member has no text field')

  await admin.call('PATCH', `/chats/${id}/messages/${first.id}`, { text: 'We meet on Sunday' })
  await alice.getByRole('button', { name: 'All pinned messages' }).press('Enter')
  const list = alice.getByRole('dialog', { name: 'Pinned messages' })
  await list.getByText('We meet on Sunday').waitFor()
  await check(alice, 'list')
  await list.getByRole('button', { name: 'Unpin' }).first().press('Enter')
  await bar(bob).getByText('We meet on Sunday').waitFor()
  await admin.call('DELETE', `/chats/${id}/messages/${first.id}`)
  await Promise.all([alice, bob].map((page) => page.locator('.pinned-bar').waitFor({ state: 'detached' })))
  step('a pin follows edits, and goes with its message')
})
