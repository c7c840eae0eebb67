// The page on a phone, behind Caddy with https: it installs, pairs, shows a push, and outlasts restarts. No real push service takes
// part. With SHOTS=FOLDER, it also saves pictures of the screens.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { createHash, X509Certificate } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { axe } from '../fixtures/axe.mjs'
import { launchProfile } from '../fixtures/browser.mjs'
import { deliverPush } from '../fixtures/deliverPush.mjs'
import { member, until } from '../fixtures/member.mjs'
import { freePort } from '../fixtures/nodes.mjs'
import { row } from '../fixtures/page.mjs'
import { pushService } from '../fixtures/pushService.mjs'
import { open, startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
const CADDY = process.env.CADDY ?? '/usr/bin/caddy'
const NAME = 'chat.test'
const IPHONE = 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.0 Mobile/15E148 Safari/604.1'

const button = (page, name) => page.getByRole('button', { name, exact: true })
const heading = (page, name) => page.getByRole('heading', { name })

async function check(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (process.env.SHOTS) await page.screenshot({ path: join(process.env.SHOTS, `phone-${name}.png`), animations: 'disabled' })
}

/** Starts bob's node behind Caddy, and a push service that it trusts. */
async function serve(nodes) {
  const [cert, key, config] = [nodes.trusted, join(nodes.folder, 'key.pem'), join(nodes.folder, 'Caddyfile')]
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${NAME}`,
    '-addext', `subjectAltName=DNS:${NAME},IP:127.0.0.1`, '-out', cert, '-keyout', key], { stdio: 'ignore' })
  const service = await pushService({ cert: readFileSync(cert), key: readFileSync(key) })
  const origin = `https://${NAME}:${await freePort()}`
  const flags = ['--ui-origin', origin, '--push-service', service.origin]
  await nodes.add('bob', '--join', nodes.address('alice'), ...flags)
  writeFileSync(config, `{\n admin off\n auto_https off\n}\n${origin} {\n bind 127.0.0.1\n tls ${cert} ${key}\n reverse_proxy ${nodes.address('bob')}\n}\n`)
  nodes.adopt('caddy', spawn(CADDY, ['run', '--config', config], { env: { HOME: nodes.folder }, stdio: 'ignore' }))
  return { service, origin, flags }
}

/** Stands in for the browser's side of a push service, in a page or in the worker. */
function subscribeAt(subscription) {
  let made = null
  PushManager.prototype.getSubscription = async () => made
  PushManager.prototype.subscribe = async ({ applicationServerKey }) => {
    made = { options: { applicationServerKey }, toJSON: () => subscription, unsubscribe: async () => true }
    return made
  }
}

/** Switches the phone on. It needs a profile on the disk: private windows install nothing. */
async function switchOn({ nodes, watch }, { origin, service }) {
  const key = new X509Certificate(readFileSync(nodes.trusted)).publicKey.export({ type: 'spki', format: 'der' })
  const flags = [`--host-resolver-rules=MAP ${NAME} 127.0.0.1`, `--ignore-certificate-errors-spki-list=${createHash('sha256').update(key).digest('base64')}`]
  const context = await launchProfile(join(nodes.folder, 'phone'), { viewport: { width: 390, height: 760 }, locale: 'en-GB' }, ...flags)
  await context.grantPermissions(['notifications'], { origin })
  await context.addInitScript(subscribeAt, service.subscription('/first'))
  const [page] = context.pages()
  page.setDefaultTimeout(SOON_MS)
  watch(page, 'phone')
  return { context, page, tools: await context.newCDPSession(page) }
}

async function choose(page, item) {
  await page.getByRole('button', { name: /your profile and settings/ }).click()
  await page.getByRole('menuitem', { name: item }).click()
}

/** An iPhone's browser leaves the code for the page on the home screen. Returns the address at which that starts. */
async function addToHomeScreen({ context }, url) {
  const safari = await context.newPage()
  const tools = await context.newCDPSession(safari)
  await tools.send('Emulation.setUserAgentOverride', { userAgent: IPHONE })
  await until('Caddy answers', () => safari.goto(url).catch(() => false))
  await heading(safari, 'Add DeMes to your Home Screen').waitFor()
  await check(safari, 'home-screen')
  const { manifest } = await tools.send('Page.getAppManifest')
  await safari.close()
  return manifest.startUrl
}

/** Hands the next push to the worker, as the browser would, and returns where it went and who signed it. */
async function deliver({ page }, { origin, service }) {
  await until('the node pushes', () => service.got.length > 0)
  const { path, signer, data } = service.open(service.got.shift())
  await deliverPush(page, origin, data)
  const shown = await page.evaluate(async () => (await (await navigator.serviceWorker.ready).getNotifications()).map(({ title, body }) => `${title} | ${body}`))
  return { path, signer, shown }
}

async function pairAndTurnOn({ nodes, step }, { origin }, phone, desk) {
  step('phone: an iPhone takes the scanned code to its home screen')
  const [url] = nodes.command('bob', ['device', 'pair']).split('\n')
  assert.equal(await addToHomeScreen(phone, url), url)

  step('phone: a new code is typed, and the page installs')
  await choose(desk, 'Open on a phone')
  await button(desk, 'Show a code').click()
  const code = await desk.locator('.pairing-code').textContent()
  await check(desk, 'dialog')
  const { page, tools } = phone
  await page.goto(url)
  await page.getByText('This code is wrong, used or expired').waitFor()
  await check(page, 'code')
  await page.getByLabel('Code').fill(code.toLowerCase())
  await button(page, 'Open').click()
  await button(desk, 'Sign out Chrome on Linux').waitFor()
  await until('the worker runs', () => page.evaluate(async () => (await navigator.serviceWorker.getRegistration())?.active?.state === 'activated'))
  assert.equal(page.url(), `${origin}/`)
  assert.deepEqual((await tools.send('Page.getInstallabilityErrors')).installabilityErrors, [])

  step('phone: push is turned on')
  assert.deepEqual(JSON.parse(nodes.command('bob', ['device', 'push', '--json'])).subscriptions, [])
  await button(page, 'All chats').click()
  await button(page, 'Set up').click()
  await button(page.getByRole('dialog'), 'Turn on').click()
  await page.getByText('Push is on in this browser').waitFor()
  await check(page, 'push')
  await button(page, 'Close').click()
  return url
}

test.use({ guests: [], missing: existsSync(CADDY) ? undefined : 'there is no Caddy (set CADDY)' })

test('phone', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const run = { browser, nodes, watch, step }
  const served = await serve(nodes)
  const { id } = await startChat(nodes)
  const write = (text) => member(nodes.urls.alice).call('POST', `/chats/${id}/messages`, { text })
  const desk = await open(browser, nodes.urls.bob, 'desk', watch)
  let on = await switchOn(run, served)
  try {
    const start = await pairAndTurnOn(run, served, on, desk)
    await desk.goto('about:blank') // it would read the messages

    step('phone: a push shows a notification, and a click opens its chat')
    await write('lunch?')
    const { key } = JSON.parse(nodes.command('bob', ['device', 'push', '--json']))
    assert.deepEqual(await deliver(on, served), { path: '/first', signer: key, shown: ['alice, bob | alice: lunch?'] })
    const [worker] = on.context.serviceWorkers()
    await worker.evaluate(async () => dispatchEvent(new NotificationEvent('notificationclick', { notification: (await self.registration.getNotifications())[0] })))
    await row(on.page, 'lunch?').waitFor()
    assert.deepEqual(await on.page.evaluate(() => caches.keys()), [], 'the worker has a cache')

    step('phone: the worker renews a subscription while the page is closed')
    await on.page.goto(`${served.origin}/icon.svg`)
    await worker.evaluate(subscribeAt, served.service.subscription('/second'))
    await worker.evaluate(() => dispatchEvent(new ExtendableEvent('pushsubscriptionchange')))
    await until('the new subscription gets a push', async () => {
      await write('still there?')
      await until('the node pushes', () => served.service.got.length > 0)
      return served.service.got.splice(0).some(({ path }) => path === '/second')
    })

    step('phone: phone and node restart')
    await Promise.all([on.context.close(), nodes.kill('bob')])
    const files = readdirSync(join(nodes.folder, 'bob'), { withFileTypes: true }).filter((file) => file.isFile())
    assert.deepEqual(files.filter(({ name }) => readFileSync(join(nodes.folder, 'bob', name)).includes(served.service.origin)), [], 'the disk shows the subscription')
    on = await switchOn(run, served)
    await on.page.goto(start)
    await heading(on.page, 'DeMes can’t be reached').waitFor()
    await check(on.page, 'unreachable')
    await nodes.restart('bob', ...served.flags)
    await row(on.page, 'lunch?').waitFor()
    const { subscriptions: [kept], key: keyAfter } = JSON.parse(nodes.command('bob', ['device', 'push', '--json']))
    assert.deepEqual([kept.service, keyAfter], [served.service.origin, key])

    step('phone: the sweep for other programs’ workers leaves this one')
    await on.page.goto(`${served.origin}/__demes/sweep.html`, { waitUntil: 'commit' })
    await row(on.page, 'lunch?').waitFor()
    assert.equal(await on.page.evaluate(() => navigator.serviceWorker.controller?.scriptURL), `${served.origin}/demes-worker.js`)

    step('phone: signing it out ends its push')
    await desk.goto(nodes.urls.bob)
    await choose(desk, 'Open on a phone')
    await button(desk, 'Sign out Chrome on Linux').click()
    await heading(on.page, 'Pair with your computer').waitFor()
    assert.deepEqual(JSON.parse(nodes.command('bob', ['device', 'push', '--json'])).subscriptions, [])
  } finally {
    await on.context.close()
  }
})
