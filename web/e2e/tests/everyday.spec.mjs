// What people do all day, with real nodes: they write as they are used to, come back to what is new, are told of news,
// and find everything again after a restart.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { look, noticed } from '../fixtures/notices.mjs'
import { chatIn, composer, log, newChat, row } from '../fixtures/page.mjs'
import { ofTwo, secondDevice } from './parts/people.mjs'
import { copied, writing } from './parts/writing.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
/** So many that the first unread one is not among those that a chat opens with. */
const MANY = 260

async function open(browser, url, name, watch, more = {}) {
  const context = await browser.newContext({ viewport: { width: 1100, height: 760 }, locale: 'en-GB', permissions: ['clipboard-read', 'clipboard-write'], ...more })
  await context.addInitScript(noticed)
  const page = await context.newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, name)
  await page.goto(url)
  return page
}

async function menus({ alice, step }) {
  step('everyday: the menu of a message copies, explains, selects and forwards')
  await row(alice, 'ask @alice').click({ button: 'right' })
  await alice.getByRole('menuitem', { name: 'Copy' }).waitFor()
  assert.deepEqual(await axe(alice, 'menu'), [])
  await alice.getByRole('menuitem', { name: 'Copy' }).click()
  await until('the text is copied', async () => (await copied(alice)) === 'ask @alice about it ☕')
  await log(alice).focus()
  await alice.keyboard.press('ArrowUp')
  await alice.keyboard.press('m')
  await alice.getByRole('menuitem', { name: 'Info' }).click()
  await alice.getByRole('button', { name: 'Details', exact: true }).click()
  await alice.getByRole('dialog', { name: 'Message info' }).filter({ hasText: 'Sent' }).getByRole('listitem').filter({ hasText: 'sealed' }).waitFor()
  assert.deepEqual(await axe(alice, 'info'), [])
  await alice.keyboard.press('Escape')
  await row(alice, 'first line').click({ button: 'right' })
  await alice.getByRole('menuitem', { name: 'Select' }).click()
  await row(alice, 'ask @alice').getByRole('checkbox').click()
  await alice.getByText('2 selected').waitFor()
  for (const count of [1, 2]) {
    await row(alice, 'first line').locator('.bubble').click()
    await alice.getByText(`${count} selected`).waitFor()
  }
  assert.deepEqual(await axe(alice, 'selection'), [])
  await alice.getByRole('toolbar').getByRole('button', { name: 'Forward' }).click()
  await alice.keyboard.type('Second')
  await alice.keyboard.press('Enter')
  assert.deepEqual(await axe(alice, 'forward'), [])
  await alice.getByRole('dialog').getByRole('button', { name: 'Forward' }).click()
  await chatIn(alice, /Second/).click()
  await row(alice, 'ask @alice').getByText('Forwarded').waitFor()
  await row(alice, 'first line').waitFor()
}

async function comingBack({ alice, others, id, step }) {
  step(`everyday: ${MANY} messages came while alice looked at another chat; it opens at the first of them`)
  for (let n = 1; n <= MANY; n++) await others.bob.call('POST', `/chats/${id}/messages`, { text: `news ${n}.` })
  await until('alice’s node has them', async () => (await others.alice.call('GET', `/chats/${id}`)).position >= MANY)
  await chatIn(alice, /First/).click()
  await log(alice).getByText('New', { exact: true }).waitFor()
  await row(alice, 'news 1.').first().waitFor()
  await until('the line "New" is on the screen', () => alice.evaluate(() => {
    const box = document.querySelector('.messages').getBoundingClientRect()
    const line = document.querySelector('.new-line').getBoundingClientRect()
    return line.top >= box.top && line.bottom <= box.bottom
  }))
  const newest = alice.getByRole('button', { name: /^\d+ new$/ })
  const left = async () => Number((await newest.textContent()).replace(/\D/g, ''))
  await until('what is on the screen is read, and no more', async () => (await left()) < MANY && (await left()) > MANY - 60)
  if (process.env.SHOTS) await alice.screenshot({ path: `${process.env.SHOTS}/coming-back.png` })
  await newest.click()
  await row(alice, `news ${MANY}.`).waitFor()
  await newest.waitFor({ state: 'detached' })
  await alice.getByRole('button', { name: 'Mark all as read' }).click() // she has jumped past them
  await until('nothing is unread', async () => !/unread/.test(await chatIn(alice, /First/).textContent()))
}

async function restarted({ alice, nodes, others, id, step }) {
  step('everyday: alice’s node is killed while she looks at the other chat, and comes back; nothing is missing')
  await chatIn(alice, /Second/).click()
  nodes.kill('alice')
  for (const text of ['while you were away', 'are you there?', 'call me']) await others.bob.call('POST', `/chats/${id}/messages`, { text })
  const address = await nodes.restart('alice')
  others.alice = member(address)
  await until('alice’s node has them', async () => (await others.alice.call('GET', `/chats/${id}`)).position >= MANY + 3)
  await alice.evaluate((hash) => { location.hash = hash }, new URL(address).hash)
  await until('they are unread', async () => /3\s+unread/.test(await chatIn(alice, /First/).textContent()))
  await chatIn(alice, /First/).click()
  for (const text of ['while you were away', 'are you there?', 'call me']) await row(alice, text).waitFor()
  assert.equal(await log(alice).locator('.is-failed').count(), 0)
}

async function jumped({ alice, others, id, step }) {
  step('everyday: jump to a date')
  await alice.getByRole('button', { name: 'More', exact: true }).click()
  await alice.getByRole('menuitem', { name: 'Jump to a date' }).click()
  const { messages: [oldest] } = await others.alice.call('GET', `/chats/${id}/messages?after=0&limit=1`) // midnight may have passed since
  await alice.getByRole('textbox', { name: 'Date' }).fill(await alice.evaluate((at) => new Date(at).toLocaleDateString('sv-SE'), oldest.sent_at))
  assert.deepEqual(await axe(alice, 'date'), [])
  await alice.getByRole('button', { name: 'Show messages' }).click()
  const first = row(alice, 'Packing')
  await until('the first message of that day has the focus', async () => await first.evaluate((element) => element === document.activeElement).catch(() => false))
  await alice.getByRole('button', { name: 'Latest messages' }).click()
  await row(alice, 'call me').waitFor()
}

async function declined({ bob, browser, nodes, watch, step }) {
  step('everyday: dora asks to join by an address, and bob declines')
  const dora = await open(browser, await nodes.add('dora'), 'dora', watch)
  await dora.getByLabel('Invite link', { exact: true }).fill(nodes.address('bob'))
  await dora.getByRole('button', { name: 'Join', exact: true }).click()
  await dora.getByText('The member who lets you in should see this code').waitFor()
  const code = await dora.locator('.code').textContent()
  await chatIn(bob, /dora wants to join/).click()
  await bob.getByText(code).waitFor()
  assert.deepEqual(await axe(bob, 'request to join'), [])
  if (process.env.SHOTS) await bob.screenshot({ path: `${process.env.SHOTS}/request.png` })
  await bob.getByRole('button', { name: 'Decline dora' }).click()
  await dora.getByText('Your request was declined').waitFor()
  await dora.context().close()
}

async function told({ alice, others, id, step }) {
  step('everyday: a notification when nobody looks, and none from a muted chat')
  const notices = () => alice.evaluate(() => window.notices)
  await look(alice, true)
  await others.bob.call('POST', `/chats/${id}/messages`, { text: 'hello **there**' })
  await until('it is told', async () => (await notices()).some((one) => one === 'First | bob: hello there'))
  await look(alice, false)
  await alice.getByRole('button', { name: 'More', exact: true }).click()
  await alice.getByRole('menuitem', { name: 'Notifications' }).click()
  await alice.getByRole('menuitemradio', { name: 'Only when I’m mentioned' }).click()
  await until('her node has the setting', async () => (await others.alice.call('GET', `/chats/${id}`)).desk.notify === 'mentions')
  await look(alice, true)
  await others.bob.call('POST', `/chats/${id}/messages`, { text: 'not for you' })
  await others.bob.call('POST', `/chats/${id}/messages`, { text: 'but this, @alice' })
  await until('the mention is told', async () => (await notices()).some((one) => one.includes('but this')))
  assert.ok(!(await notices()).some((one) => one.includes('not for you')))
  await look(alice, false)

  step('everyday: a chat is pinned, another one archived')
  await alice.getByRole('button', { name: 'More', exact: true }).click()
  await alice.getByRole('menuitem', { name: 'Pin' }).click()
  await chatIn(alice, /Second/).click()
  await alice.getByRole('button', { name: 'More', exact: true }).click()
  assert.deepEqual(await axe(alice, 'menu of a chat'), [])
  await alice.getByRole('menuitem', { name: 'Archive' }).click()
  await chatIn(alice, /First/).click()
  await chatIn(alice, /Second/).waitFor({ state: 'detached' })
  await alice.getByRole('button', { name: 'Archived (1)' }).click()
  await chatIn(alice, /Second/).waitFor()
}

const LANGUAGES = [['Deutsch', 'Nachricht', 'ltr'], ['فارسی', 'پیام', 'rtl'], ['English', 'Message', 'ltr']]

async function everywhere({ alice, browser, nodes, others, id, watch, step }) {
  step('everyday: a second browser of alice shows the same list, unread messages and draft')
  const second = await open(browser, nodes.urls.alice, 'alice’s second browser', watch)
  await chatIn(second, /First.*pinned/).waitFor()
  await second.getByRole('button', { name: 'Archived (1)' }).click()
  await chatIn(alice, /Second/).click()
  await chatIn(second, /Second/).click()
  for (const text of ['one', 'two']) await others.bob.call('POST', `/chats/${id}/messages`, { text: `for both, ${text}` })
  for (const page of [alice, second]) await until('two are unread', async () => /2\s+unread/.test(await chatIn(page, /First/).textContent()))
  await chatIn(alice, /First/).click()
  await row(alice, 'for both, two').waitFor()
  await until('read in one, read in both', async () => !/unread/.test(await chatIn(second, /First/).textContent()))
  await composer(alice).fill('half a thought')
  await chatIn(second, /First/).click()
  await until('the draft is there', async () => (await composer(second).inputValue()) === 'half a thought')
  await composer(second).press('Enter')
  await row(alice, 'half a thought').waitFor()
  await until('the draft is gone', async () => (await composer(alice).inputValue()) === '')
  await second.getByRole('button', { name: 'More', exact: true }).click()
  await second.getByRole('menuitem', { name: 'Notifications' }).click()
  await second.getByRole('menuitemradio', { name: 'Only when I’m mentioned', checked: true }).waitFor()
  step('everyday: what is typed just before the tab closes is not lost')
  await second.keyboard.press('Escape')
  await composer(second).fill('last words')
  await second.close()
  await until('the draft is there', async () => (await composer(alice).inputValue()) === 'last words')
  await composer(alice).fill('')
  await second.context().close()
}

async function languages({ alice, step }) {
  for (const [name, word, direction] of LANGUAGES) {
    step(`everyday: the page in ${name}`)
    await alice.locator('.me-button').click()
    await alice.locator('.menu .icon-settings').click()
    await alice.locator('.settings .icon-language').click()
    await alice.getByRole('button', { name }).click()
    await alice.getByRole('button', { name, pressed: true }).waitFor()
    await alice.locator('.settings :focus').press('Escape')
    await alice.getByRole('dialog').waitFor({ state: 'detached' })
    await alice.getByRole('textbox', { name: word, exact: true }).waitFor()
    assert.equal(await alice.evaluate(() => document.documentElement.dir), direction)
    assert.deepEqual(await axe(alice, name), [])
    if (process.env.SHOTS) await alice.screenshot({ path: `${process.env.SHOTS}/language-${direction}-${word.length}.png` })
  }
}

test.use({ guests: ['bob'] })

test('everyday', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const others = { alice: member(nodes.urls.alice), bob: member(nodes.urls.bob) }
  await until('both are in', async () => (await others.alice.call('GET', '/chats')).chats[0]?.members.length === 2)
  const [{ id }] = (await others.alice.call('GET', '/chats')).chats
  await others.alice.call('PATCH', `/chats/${id}`, { title: 'First' }).catch(() => undefined)
  await others.alice.start(id)
  await until('the chat is live', async () => (await others.bob.call('GET', `/chats/${id}`)).phase === 'live')
  await others.alice.call('PATCH', `/chats/${id}`, { title: 'First' })
  await until('it has its title', async () => (await others.bob.call('GET', `/chats/${id}`)).title === 'First')
  const alice = await open(browser, nodes.urls.alice, 'alice', watch)
  const bob = await open(browser, nodes.urls.bob, 'bob', watch)

  step('everyday: a new chat begins with its composer; an invitation is copied, and pasted as a whole')
  await newChat(alice, 'New group')
  await alice.keyboard.type('Second')
  await alice.keyboard.press('Enter')
  await composer(alice).fill('who is first?')
  await composer(alice).press('Enter')
  await row(alice, 'who is first?').waitFor()
  assert.deepEqual(await axe(alice, 'alone in a chat'), [])
  for (const name of ['Create invite link', 'Copy invite']) await alice.getByRole('button', { name }).click()
  const invitation = await copied(alice)
  assert.match(invitation, /^alice invites you to “Second” on DeMes/)
  await newChat(bob, 'Join a chat')
  await bob.getByLabel('Invite link', { exact: true }).fill(invitation)
  await bob.getByRole('button', { name: 'Join', exact: true }).click()
  await bob.getByText('Messages from before you joined are missing here.').waitFor()
  await alice.getByText('bob is online').waitFor()
  for (const page of [alice, bob]) await chatIn(page, /First/).click()

  const world = { alice, bob, browser, nodes, others, id, watch, step }
  await writing(world)
  await ofTwo(world)
  await menus(world)
  await comingBack(world)
  await restarted(world)
  await jumped(world)
  await declined(world)
  await told(world)
  await everywhere(world)
  await secondDevice({ ...world, open })
  await languages(world)
})
