// A late guest sees no earlier message, but a line for what she lacks, and changes no tick.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, log, row } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const HISTORY = 'New members see earlier messages'

async function look(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/late-guest-${name}.png`, animations: 'disabled' })
}

test.use({ guests: ['bob', 'carol'], lobby: false })

test('lateGuest', async ({ browser, nodes, watch, step }) => {
  const [alice, bob, carol] = ['alice', 'bob', 'carol'].map((name) => member(nodes.urls[name]))
  const chat = `/chats/${(await alice.call('POST', '/chats', { title: 'Trip' })).id}`
  const { link } = await alice.call('POST', `${chat}/invites`, {})
  const reads = (guest, text) => until(`${text} arrives`, async () => (await guest.call('GET', `${chat}/messages`)).messages.some((one) => one.text === text && one.state === 'settled'))
  const join = async (guest) => {
    await guest.call('POST', '/joins', { link })
    await until('the guest is in', async () => (await guest.call('GET', '/chats')).chats.length > 0)
  }
  const open = async (name, width, colorScheme) => {
    const page = await (await browser.newContext({ viewport: { width, height: 700 }, colorScheme, locale: 'en-GB' })).newPage()
    page.setDefaultTimeout(60_000)
    watch(page, name)
    await page.goto(nodes.urls[name])
    await chatIn(page, /^Trip/).or(log(page)).first().click({ position: { x: 20, y: 20 } }) // the chat may be open already
    return page
  }
  await join(bob)
  await alice.call('POST', `${chat}/messages`, { text: 'Surprise party' })
  await reads(bob, 'Surprise party')
  await bob.call('POST', `${chat}/read`, { position: 1 })
  await join(carol)
  await alice.call('POST', `${chat}/messages`, { text: 'Hello Carol' })

  step('late guest: she sees where messages are missing')
  const guest = await open('carol', 390, 'dark')
  await log(guest).getByText('Messages from before you joined are missing here').waitFor()
  assert.equal(await row(guest, 'Surprise party').count(), 0)
  await look(guest, 'gap')

  step('late guest: the earlier tick stays')
  const founder = await open('alice', 1280, 'light')
  await row(founder, 'Surprise party').getByRole('button', { name: 'Read by everyone' }).click()
  await founder.getByRole('listitem').filter({ hasText: /carol.*Joined later/iu }).waitFor()
  await look(founder, 'receipts')
  await founder.keyboard.press('Escape')

  step('late guest: the switch on the invite card reaches all members')
  await founder.getByRole('button', { name: 'Invite', exact: true }).click()
  await founder.getByRole('checkbox', { name: HISTORY }).waitFor()
  await look(founder, 'invite')
  await founder.getByRole('checkbox', { name: HISTORY }).check()
  await until('carol has the setting', async () => (await carol.call('GET', chat)).settings.history)
})
