// A page that was opened once opens again: its tab after a restart of the node, and a bookmark without any key.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member } from '../fixtures/member.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
const ready = (page) => page.locator('.list-item', { hasText: 'alice' }).first().waitFor()

test.use({ guests: [] })

test('staysOpen', { tag: ['@chromium', '@firefox'] }, async ({ browser, nodes, watch, step }) => {
  const context = await browser.newContext()
  const tab = await context.newPage()
  tab.setDefaultTimeout(SOON_MS)
  watch(tab, 'tab')
  await tab.goto(nodes.urls.alice)
  await ready(tab)
  const bookmark = new URL(tab.url()).href
  assert.match(bookmark, /^http:\/\/localhost:\d+\/$/, 'the page has one name, and no key in it')
  await tab.waitForFunction(async () => (await indexedDB.databases()).length > 0)

  step('staysOpen: the node is killed and starts again; the tab goes on')
  nodes.kill('alice')
  await tab.getByRole('status').first().waitFor()
  const went = tab.waitForResponse((answer) => answer.url().endsWith('/api/v1/chats') && answer.ok()) // it may come at once
  await nodes.restart('alice')
  await went
  await ready(tab)

  step('staysOpen: no script can read the key, and there is no cookie')
  const readable = await tab.evaluate(() => new Promise((done) => {
    indexedDB.open('demes').addEventListener('success', ({ target: { result: base } }) => {
      const [store] = base.objectStoreNames
      base.transaction(store).objectStore(store).getAll().addEventListener('success', ({ target }) => done(target.result.map(({ key }) => key.extractable)))
    })
  }))
  assert.deepEqual([readable, await context.cookies()], [[false], []])

  step('staysOpen: a bookmark opens, also by the IP address')
  for (const address of [bookmark, bookmark.replace('localhost', '127.0.0.1')]) {
    const page = await context.newPage()
    page.setDefaultTimeout(SOON_MS)
    await page.goto(address, { waitUntil: 'commit' }) // an IP address leads on by itself
    await ready(page)
    await page.close()
  }

  step('staysOpen: demes open LINK shows the link')
  const invited = await context.newPage()
  invited.setDefaultTimeout(SOON_MS)
  await invited.goto(`${bookmark}#join=${encodeURIComponent('demes://join#abc')}`)
  const field = invited.getByLabel('Invite link', { exact: true })
  await field.waitFor()
  assert.equal(await field.inputValue(), 'demes://join#abc')
  await invited.close()

  step('staysOpen: signed out, it is out')
  const { call } = member(nodes.urls.alice)
  const { browsers } = await call('GET', '/browsers')
  assert.equal(browsers.length, 1)
  await call('DELETE', `/browsers/${browsers[0].id}`)
  await tab.getByRole('heading', { name: 'Sign in to DeMes' }).waitFor()

  step('staysOpen: a wrong address is refused with words, and the right one opens')
  const terminal = tab.getByRole('button', { name: 'Other ways' })
  const address = tab.getByLabel('Or paste the address from the terminal')
  for (const wrong of [bookmark, `${bookmark}#token=old`]) {
    await terminal.click()
    await address.fill(wrong)
    await tab.getByRole('button', { name: 'Open', exact: true }).click()
    await tab.getByRole('alert').getByText('This address doesn’t work').waitFor()
    await tab.reload()
  }
  await terminal.click()
  await address.fill(nodes.urls.alice)
  await tab.getByRole('button', { name: 'Open', exact: true }).click()
  await ready(tab)

  step('staysOpen: another browser gets in by the command that its page shows, and a third one does not')
  const [other, stranger] = await Promise.all([0, 1].map(async () => (await browser.newContext()).newPage()))
  for (const page of [other, stranger]) await page.goto(bookmark)
  const [, ...command] = (await other.locator('.allow-command').textContent()).split(' ')
  assert.deepEqual(await axe(other, 'signing in'), [])
  nodes.command('alice', command)
  await ready(other)
  const answer = await stranger.waitForResponse((each) => each.url().endsWith('/session'))
  assert.equal(answer.status(), 401)
})
