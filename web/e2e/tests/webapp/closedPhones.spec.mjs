// Phones around a server, whose people open DeMes only after a push. hosting.mjs has the setting.
import { expect } from '@playwright/test'
import { composer, memberIn, row, say } from '../../fixtures/page.mjs'
import { missingForHosting, newHosting, ORIGIN } from '../../fixtures/webapp/hosting.mjs'
import { close, deliver, found, nextPush, startScene, tap, turnNotificationsOn } from '../../fixtures/webapp/phones.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { button, chatMenu, choose, eventually, join, look } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

/** Counts the events of a page's node that its relay has confirmed. */
function countPosts(page) {
  let count = 0
  page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => {
    if (String(payload).startsWith('["OK"')) count += 1
  }))
  return () => count
}

/** Returns a function that waits until the server has a page's prekey. Only its log shows that. */
function nextPrekey(page) {
  let isPublished = false
  page.on('console', (message) => { isPublished ||= message.text().includes('the server has this device') })
  return () => eventually('the server has the prekey', async () => isPublished)
}

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting(),
  async nodes({ program }, use) {
    const hosting = await newHosting(program)
    await use(hosting)
    hosting.close()
  },
})

test('a closed phone is woken by a first private message, and answers it at one visit', { tag: '@chromium' }, async ({ adoptBrowser, nodes, step, watch }) => {
  const { server, phones: [ana, ben] } = await startScene({ adoptBrowser, nodes, watch }, 'Ana', 'Ben')
  step('closed phones: Ana and Ben share the server’s chat, with notifications')
  const prekey = nextPrekey(ben)
  await join(ben, await found(server, ana), 'Ben')
  await Promise.all([turnNotificationsOn(ana), turnNotificationsOn(ben)])
  await say(ana, 'Hello Ben')
  await row(ben, 'Hello Ben').waitFor()
  await prekey()
  await close(ben)

  step('closed phones: Ana writes to Ben in private, and closes her page')
  await chatMenu(ana, 'Chat details')
  await memberIn(ana, /Ben/u).click()
  await button(ana, /^Message .?Ben/u).click()
  await button(ana, 'Use this server').click()
  await row(ana, 'Hello Ben').waitFor({ state: 'detached' })
  const pushToBen = nextPush(nodes.pushes, 'Ben')
  await say(ana, 'Just for you')
  await expect(ana.getByRole('status').getByText(/^Waiting for .?Ben.? to open DeMes\./u)).toHaveText(/You can close DeMes\.$/u)
  await look(ana, 'invited')
  await close(ana)

  step('closed phones: Ben is woken, reads and answers')
  expect(await deliver(ben, await pushToBen())).toEqual(['Ana | A new chat is waiting for you.'])
  const pushToAna = nextPush(nodes.pushes, 'Ana')
  await tap(ben)
  await row(ben, 'Just for you').waitFor()
  await say(ben, 'Thank you')
  await ben.getByRole('status').getByText(/You can close DeMes\./u).waitFor()
  await close(ben)

  step('closed phones: Ana is woken, and reads the answer')
  expect(await deliver(ana, await pushToAna())).toEqual(['Ben | New message'])
  await tap(ana)
  await row(ana, 'Thank you').waitFor()
})

test('a waiting guest turns notifications on, and is told that she is in', { tag: '@chromium' }, async ({ adoptBrowser, nodes, step, watch }) => {
  const { server, phones: [ana, cleo] } = await startScene({ adoptBrowser, nodes, watch }, 'Ana', 'Cleo')
  step('closed phones: Ana makes a link, and closes her page')
  const link = await found(server, ana)
  await ana.getByLabel('New members see earlier messages').click()
  await turnNotificationsOn(ana)
  await say(ana, 'Welcome')
  await row(ana, 'Welcome').waitFor()
  await ana.getByRole('status').getByText(/You can close DeMes\./u).waitFor()
  await close(ana)

  step('closed phones: Cleo asks to join, turns notifications on, and closes her page')
  const [pushToAna, pushToCleo, posts] = [nextPush(nodes.pushes, 'Ana'), nextPush(nodes.pushes, 'Cleo'), countPosts(cleo)]
  await cleo.goto(link)
  await choose(cleo, 'Join in this browser')
  await cleo.getByLabel('Your name').fill('Cleo')
  await button(cleo, 'Agree and join').click()
  await cleo.getByText('Your request is in the mailbox', { exact: true }).waitFor()
  await button(cleo, 'Notify me').waitFor()
  await look(cleo, 'guest is offered notifications')
  const before = posts()
  await button(cleo, 'Notify me').click()
  await cleo.getByText('You will be notified when you’re in.').waitFor()
  await eventually('the server has Cleo’s subscription', async () => posts() > before)
  await look(cleo, 'guest will be notified')
  await close(cleo)

  step('closed phones: Ana is woken, and her visit lets Cleo in')
  expect(await deliver(ana, await pushToAna())).toEqual([expect.stringMatching(/ \| Somebody wants to join\./u)])
  await ana.goto(ORIGIN)
  const admitted = await pushToCleo()
  await close(ana)

  step('closed phones: Cleo is told, and her tap opens the chat')
  expect(await deliver(cleo, admitted)).toEqual(['DeMes | You’re in. Open DeMes to see the chat.'])
  await tap(cleo)
  await composer(cleo).waitFor()
  await row(cleo, 'Welcome').waitFor()
})
