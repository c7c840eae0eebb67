// DeMes for people who are no programmers: the first start, an invitation from a QR code, a keeper from the page's guide, and Quit.
// With SHOTS=FOLDER, it also saves pictures of these screens.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { inviteLink, row, say, settled } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
const ZBARIMG = process.env.ZBARIMG ?? '/usr/bin/zbarimg'
const WIDE = { width: 1100, height: 720 }
const NARROW = { width: 380, height: 700 }
/** Five members with four addresses each, half of them IPv6, give a link of about this length. */
const LONG_LINK = `demes://join#${createHash('shake256', { outputLength: 800 }).digest('base64url')}`

const button = (page, name) => page.getByRole('button', { name, exact: true })

async function check(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (!process.env.SHOTS) return
  for (const [size, colorScheme] of [[NARROW, 'dark'], [WIDE, 'light']]) {
    await page.setViewportSize(size)
    await page.emulateMedia({ colorScheme })
    await page.screenshot({ path: join(process.env.SHOTS, `installed-${name}-${colorScheme}.png`), animations: 'disabled' })
  }
}

/** Returns what a reader makes of the QR code on the screen. */
async function scan(page) {
  await page.locator('.qr-large img').evaluate((image) => image.decode())
  const input = await page.screenshot({ animations: 'disabled' })
  return execFileSync(ZBARIMG, ['--quiet', '--raw', '-Sdisable', '-Sqrcode.enable', '-'], { input, encoding: 'utf8', stdio: 'pipe' }).trimEnd()
}

/** What the node's tests paste, with a link in it. */
const saved = (language, link) => readFileSync(new URL(`../../../internal/text/pasted/testdata/invitation-${language}-qr.txt`, import.meta.url), 'utf8').replace('LINK', link)

/** Makes a page that of a published release, whose invitations are the longest. */
const publish = (page) => page.locator('meta[name=home]').evaluate((tag) => { tag.content = 'https://github.com/demes-chat/demes' })

async function invite({ alice, bob, open, nodes, step }) {
  step('installed: the QR code holds the invitation')
  await publish(alice)
  await alice.getByLabel('Chat name').fill('کوهنوردی $(reboot) "'.repeat(5))
  await button(alice, 'Create chat').click()
  await button(alice, 'Create invite link').click()
  const link = await inviteLink(alice)
  await check(alice, 'invitation')
  await button(alice, 'Show QR code').press('Enter')
  const scanned = await scan(alice)
  assert.equal(scanned, saved('en', link))
  await check(alice, 'qr')
  await alice.keyboard.press('Escape')

  step('installed: also in Persian, with a long link, in a narrow window')
  const persian = await open(nodes.urls.alice, { locale: 'fa-IR', viewport: NARROW })
  await publish(persian)
  await persian.route('**/invites', (route) => route.fulfill({ json: { link: LONG_LINK, qr_svg: '', expires_at: '2126-01-01T00:00:00Z' } }))
  await persian.locator('.invite-card > button').click()
  await persian.locator('button:has(.icon-qr)').click()
  assert.equal(await scan(persian), saved('fa', LONG_LINK))
  await persian.context().close()

  step('installed: the first start asks for a name, and what was scanned joins')
  assert.notEqual(await bob.getByLabel('What’s your name?').inputValue(), '')
  await check(bob, 'name')
  await bob.getByLabel('What’s your name?').fill('Bob')
  await bob.keyboard.press('Enter')
  await bob.getByLabel('Invite link', { exact: true }).fill(scanned)
  await button(bob, 'Join').click()
  await alice.getByText('Bob is online').waitFor()
}

async function quit({ alice, bob, open, nodes, step }) {
  step('installed: the host quits; each of her pages says so, and Bob hosts')
  const [{ id }] = (await member(nodes.urls.alice).call('GET', '/chats')).chats
  const host = async (name) => (await member(nodes.urls[name]).call('GET', `/chats/${id}`)).host?.name
  await say(bob, 'before she goes')
  await row(alice, 'before she goes').waitFor()
  assert.equal(await host('bob'), 'alice')
  const second = await open(`${nodes.urls.alice}&chat=${id}`)
  await row(second, 'before she goes').waitFor()
  await alice.locator('.me-button').click()
  await alice.getByRole('menuitem', { name: 'Quit DeMes' }).click()
  await check(alice, 'quit')
  const ended = nodes.ended('alice')
  await button(alice, 'Quit').click()
  for (const page of [alice, second]) await page.getByRole('heading', { name: 'DeMes has quit' }).waitFor()
  await check(alice, 'has-quit')
  assert.equal(await ended, 0)
  await until('Bob hosts', async () => (await host('bob')) === 'Bob')
  await second.context().close()
}

/** Runs a command of the guide in a shell. `docker run` starts the program as the image does, with a folder in place of the volume. */
function runAsContainer(command, { folder }) {
  const docker = `docker() { until [ "$1" = ghcr.io/demes-chat/demes ]; do shift || exit; done; shift; exec "$DEMES_BIN" "$@" --data "$VOLUME" --port 0 --p2p-port 0 --loopback; }`
  return spawn('sh', ['-c', `${docker}; ${command}`], { env: { ...process.env, VOLUME: join(folder, 'keeper'), DEMES_KEYCHAIN: 'off' }, stdio: ['ignore', 'ignore', process.env.DEMES_LOGS ? 'inherit' : 'ignore'] })
}

const stop = (nodes, name) => Promise.all([nodes.ended(name), member(nodes.urls[name]).call('POST', '/shutdown')])

async function keeper({ alice, bob, nodes, step }) {
  step('installed: a message waits, and the page leads to a keeper')
  await say(bob, 'while she is away')
  const hint = button(bob, 'Change delivery…')
  await hint.waitFor()
  await check(bob, 'hint')
  await hint.press('Enter')
  await button(bob, 'Add your own server').press('Enter')
  await check(bob, 'guide')
  await button(bob, 'Create a link for the server').press('Enter')
  await bob.getByLabel('Docker or Podman').check()
  await check(bob, 'commands')
  await button(bob.getByRole('group', { name: /^Start the server/ }), 'Copy command').click()
  nodes.adopt('keeper', runAsContainer(await bob.evaluate(() => navigator.clipboard.readText()), nodes))
  await bob.getByText('also when your computer is off').waitFor()
  await check(bob, 'joined')
  await button(bob, 'Done').click()
  await button(bob.getByRole('dialog', { name: 'Delivery' }), 'Close').click()
  await bob.getByText('Sent to the server.').waitFor()

  step('installed: her page comes back with her node, and she learns of the keeper')
  await nodes.restart('alice')
  await row(alice, 'while she is away').waitFor()
  await alice.getByText(/^A server was added/).waitFor()

  step('installed: they are not online together, and the keeper brings the message')
  await stop(nodes, 'alice')
  await say(bob, 'through the keeper')
  await settled(bob, 'through the keeper')
  const [{ head }] = (await member(nodes.urls.bob).call('GET', '/chats')).chats
  await until('the keeper has it', () => JSON.parse(nodes.command('keeper', ['chats', '--json'])).chats[0].head.index >= head.index)
  await stop(nodes, 'bob')
  await bob.getByRole('heading', { name: 'DeMes has quit' }).waitFor()
  await nodes.restart('alice')
  await row(alice, 'through the keeper').waitFor()
}

test.use({ guests: [], lobby: false, missing: existsSync(ZBARIMG) ? undefined : 'there is no zbarimg (install zbar-tools, or set ZBARIMG)' })

test('installed', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const open = async (url, options) => {
    const page = await (await browser.newContext({ locale: 'en-GB', viewport: WIDE, permissions: ['clipboard-read', 'clipboard-write'], ...options })).newPage()
    page.setDefaultTimeout(SOON_MS)
    watch(page, new URL(url).host)
    await page.goto(url)
    return page
  }
  const [alice, bob] = await Promise.all([open(nodes.urls.alice), nodes.add('bob', '--name', '', '--profile', 'default').then(open)])
  for (const part of [invite, quit, keeper]) await part({ alice, bob, open, nodes, step })
})
