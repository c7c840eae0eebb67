// Two tabs in the background tell the user once, and take that back when the message is read. The settings hold at once.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { look, noticed } from '../fixtures/notices.mjs'
import { composer, row } from '../fixtures/page.mjs'
import { startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000

/** Starts without the permission, and counts the sounds. */
const unasked = () => {
  Notification.permission = localStorage.getItem('permission') ?? 'default'
  Notification.requestPermission = async () => {
    localStorage.setItem('permission', 'granted')
    return (Notification.permission = 'granted')
  }
  window.sounds = 0
  window.AudioBufferSourceNode = class extends AudioBufferSourceNode {
    start() {
      super.start()
      window.sounds += 1
    }
  }
}

async function openTab(context, url, watch) {
  const page = await context.newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, 'alice')
  await page.goto(url)
  await composer(page).click()
  await look(page, true)
  return page
}

test.use({ guests: ['bob'] })

test('notify', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const { bob, id } = await startChat(nodes)
  const write = (text) => bob.call('POST', `/chats/${id}/messages`, { text })
  const context = await browser.newContext({ viewport: { width: 1100, height: 800 }, locale: 'en-GB' })
  await context.addInitScript(`(${noticed})(); (${unasked})()`)
  const first = await openTab(context, nodes.urls.alice, watch)

  step('notify: without the permission and without a desktop, there is the sound')
  await write('psst')
  await first.waitForFunction(() => window.sounds === 1)

  step('notify: the settings ask for the permission, by keyboard')
  await first.getByRole('button', { name: /your profile/ }).press('Enter')
  await first.getByRole('menuitem', { name: 'Settings' }).press('Enter')
  await first.getByRole('dialog').getByRole('button', { name: 'Notifications' }).press('Enter')
  await first.getByLabel('Play a sound').waitFor()
  assert.deepEqual(await axe(first, 'settings of notifications'), [])
  await first.getByRole('button', { name: 'Allow notifications' }).press('Enter')
  await first.getByText('This browser may show notifications.').waitFor()

  step('notify: two tabs tell once')
  const tabs = [first, await openTab(context, nodes.urls.alice, watch)]
  const inTabs = async (list) => (await Promise.all(tabs.map((tab) => tab.evaluate((name) => window[name], list)))).flat()
  const isTold = (text) => until(`“${text}” is told`, async () => (await inTabs('notices')).some((one) => one.endsWith(text)))
  await write('it was **the** ||butler||')
  await isTold('bob: it was the ▒▒▒')

  step('notify: reading takes the notification away')
  const alice = member(nodes.urls.alice)
  await until('it is withdrawn', async () => {
    await alice.call('POST', `/chats/${id}/read`, { position: 2 })
    return (await inTabs('closedNotices')).length === 1
  })

  step('notify: hidden text, from the page and from the shell')
  const settings = () => JSON.parse(nodes.command('alice', ['node', 'notifications', '--json']))
  await first.getByLabel('Name only').press('Space')
  await until('the node has the setting', () => settings().show === 'name')
  await write('a secret')
  await isTold('bob: New message')
  nodes.command('alice', ['node', 'notifications', '--show', 'nothing', '--sound=false'])
  assert.deepEqual(settings(), { sound: false, show: 'nothing' })
  await write('another secret')
  await isTold('DeMes | New message')
  await row(tabs[1], 'another secret').waitFor()
  assert.equal((await inTabs('notices')).length, 3)

  step('notify: a new name from the shell reaches the open page')
  nodes.command('alice', ['account', 'rename', 'Alice Liddell'])
  await tabs[1].getByRole('button', { name: /^Alice Liddell.*your profile/ }).waitFor()
})
