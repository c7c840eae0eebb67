// A new chat asks nobody. The invite card says whom an invite will ask, and its switch stops that, also after a restart.
import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { axe } from '../fixtures/axe.mjs'
import { member } from '../fixtures/member.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
const SWITCH = 'Find people through the BitTorrent network'

test.use({ guests: [] })

test('consent', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const entry = createSocket('udp4').unref() // a DHT that never answers
  let questions = 0
  entry.on('message', () => { questions += 1 })
  await once(entry.bind(0, '127.0.0.1'), 'listening')
  const flags = ['--dht-node', `127.0.0.1:${entry.address().port}`]
  const page = await (await browser.newContext({ locale: 'en-GB' })).newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, 'dora')
  const url = await nodes.add('dora', ...flags)
  const search = async () => (await member(url).call('GET', '/network')).search
  await page.goto(url)

  step('a new chat tells, and asks nobody')
  await page.getByLabel('Chat name').fill('Quiet')
  await page.getByRole('button', { name: 'Create chat' }).click()
  await page.getByText(/show strangers your internet address/).waitFor()
  assert.equal(await page.locator('.invite-address').count(), 0)
  assert.deepEqual([await search(), questions], ['idle', 0])

  step('an invite starts the search')
  const asked = once(entry, 'message')
  await page.getByRole('button', { name: 'Create invite link' }).press('Enter')
  await page.locator('button:focus', { hasText: 'Copy invite' }).waitFor()
  await asked

  step('the switch stops it, by keyboard')
  await page.getByRole('button', { name: 'Options' }).press('Enter')
  await page.locator('summary', { hasText: 'Network settings' }).press('Enter')
  await page.getByText(/^For an invite, DeMes looks for your guests in the BitTorrent network/).waitFor()
  assert.ok(await page.getByLabel('Ask my router to open a port').isDisabled(), 'a test never asks the router')
  await page.getByLabel(SWITCH).press('Space')
  await page.getByText('DeMes asks neither your router nor the BitTorrent network.').waitFor()
  assert.deepEqual(await axe(page, 'network settings'), [])
  assert.equal(await search(), 'off')

  step('it stays off after a restart')
  await page.close()
  await nodes.kill('dora')
  const again = member(await nodes.restart('dora', ...flags))
  assert.deepEqual(await again.call('GET', '/network/settings'), {
    dht: false, dht_fixed: false, port_mapping: false, port_mapping_fixed: true, mailboxes: false, mailboxes_asked: false, mailboxes_fixed: true,
    web_app: '',
  })
})
