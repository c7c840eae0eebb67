// Alice and Bob are never online together, and Carol is away. A keeper carries what they do.
import assert from 'node:assert/strict'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, log, row, say } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

test.use({ lobby: false })

test('seldom', async ({ browser, nodes, watch, step }) => {
  let alice = member(nodes.urls.alice)
  const chat = `/chats/${(await alice.call('POST', '/chats', { title: 'Hiking' })).id}`
  await nodes.add('box', '--keeper', '--join', nodes.command('alice', ['invite', '--keeper']).split(/\s/)[0])
  const { link } = await alice.call('POST', `${chat}/invites`, {})
  const bob = member(nodes.urls.bob)
  await bob.call('POST', '/chats', { title: 'Other' })
  await Promise.all([bob, member(nodes.urls.carol)].map((guest) => guest.call('POST', '/joins', { link })))
  await until('three vote, and Bob has met the keeper', async () => {
    const { members = [] } = (await bob.call('GET', '/chats')).chats.find(({ title }) => title === 'Hiking') ?? {}
    return members.filter(({ council }) => council).length === 3 && members.some(({ keeper, online }) => keeper && online)
  })
  await until('Alice knows that', async () => (await alice.call('GET', chat)).members.filter(({ council }) => council).length === 3)
  await Promise.all(['bob', 'carol'].map(nodes.kill))
  const aliceWrites = async (...texts) => {
    // oxlint-disable-next-line no-await-in-loop
    for (const text of texts) await alice.call('POST', `${chat}/messages`, { text })
    await until('the keeper has it', async () => (await alice.call('GET', `${chat}/messages`)).messages.every(({ state }) => state === 'sent'))
    await nodes.kill('alice')
  }
  await until('Alice is alone', async () => (await alice.call('GET', chat)).mode === 'provisional')
  await alice.call('PATCH', chat, { title: 'Alps' })
  await aliceWrites('Saturday?', 'At nine')

  step('seldom: what the keeper has brought is unread, under the new title')
  const page = await (await browser.newContext({ viewport: { width: 420, height: 800 }, locale: 'en-GB' })).newPage()
  page.setDefaultTimeout(60_000)
  watch(page, 'bob')
  let url = await nodes.restart('bob')
  const unread = async () => (await member(url).call('GET', chat)).desk.unread
  await until('two are unread', async () => (await unread()) === 2)
  await page.goto(url)
  await chatIn(page, /^Alps.*2 unread/).click()
  await until('the node knows that he has read them', async () => (await unread()) === 0)

  step('seldom: his answer is sent')
  await say(page, 'Yes')
  await row(page, 'Yes').getByRole('button', { name: 'Sent' }).waitFor()

  step('seldom: the next day, only the next message is new')
  await page.goBack()
  await chatIn(page, /^Alps/).waitFor()
  await page.goto('about:blank')
  await nodes.kill('bob')
  alice = member(await nodes.restart('alice'))
  // Two messages whose authors had not seen each other's may stand in either order.
  await until('Alice has his answer', async () => (await alice.call('GET', `${chat}/messages`)).messages.some(({ text }) => text === 'Yes'))
  await aliceWrites('Bring boots')
  url = await nodes.restart('bob')
  await until('one is unread', async () => (await unread()) === 1)
  await page.goto(url)
  await chatIn(page, /^Alps.*1 unread/).click()
  await row(page, 'Bring boots').waitFor()
  await until('he has read it', async () => (await unread()) === 0)
  assert.match(await log(page).innerText(), /Yes[^]*\bNew\b[^]*Bring boots/)
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/seldom.png` })
})
