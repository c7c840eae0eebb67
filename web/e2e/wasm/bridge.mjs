// The node in its worker, driven through src/webapp/node/bridge.ts without the page: node e2e/wasm/bridge.mjs
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { launchProfile } from '../fixtures/browser.mjs'
import { bundle, scratch, startTrial, until } from './harness.mjs'

const trial = await startTrial()
const bridge = await bundle('src/webapp/node/bridge.ts', 'bridge')
const browser = await launchProfile(join(scratch, 'profile'), { serviceWorkers: 'block' }, '--js-flags=--liftoff-only') // webappAlone runs the optimized module

/** Opens the site at an origin of its own, with its policy, and with the bridge in place of the page's scripts. */
async function open(name) {
  const page = await browser.newPage()
  if (process.env.DEMES_VERBOSE) page.on('console', (message) => console.log(name, message.text()))
  await page.route(/\/assets\/app\.js$/, (route) => route.fulfill({ contentType: 'text/javascript', body: `${bridge};globalThis.bridge = bridge` }))
  await page.goto(`http://${name}.localhost:${trial.port}/`)
  return page
}

/** Starts the node, and returns the code of the error if that fails. */
const start = (page) => page.evaluate(async () => {
  const site = JSON.parse(document.querySelector('meta[name=demes-webapp]').content)
  globalThis.events = []
  try {
    await globalThis.bridge.preload(site, (bytes) => { globalThis.missing = site.bytes - bytes })
    globalThis.node = await globalThis.bridge.startNode({ site, onStop() {} })
  } catch (error) {
    return error.code
  }
  globalThis.node.live('', (json) => globalThis.events.push(JSON.parse(json)), () => globalThis.events.push({ type: 'closed' }))
  globalThis.api = (path, init) => globalThis.node.fetch(new Request(`/api/v1${path}`, init))
  return 'started'
})

async function call(page, method, path, body) {
  const [status, text] = await page.evaluate(async ([path, init]) => {
    const response = await globalThis.api(path, init)
    return [response.status, await response.text()]
  }, [path, { method, headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) }])
  assert.ok(status < 300, `${method} ${path}: ${status} ${text}`)
  return text === '' ? null : JSON.parse(text)
}

const texts = async (page, chat) => (await call(page, 'GET', `/chats/${chat}/messages`)).messages.map((message) => message.text)

/** Sends a file with so many bytes of a pattern, and returns the node's answer. */
const upload = (page, chat, size) => page.evaluate(async ([chat, size]) => {
  const body = Uint8Array.from({ length: size }, (_, i) => i % 251)
  const response = await globalThis.api(`/chats/${chat}/files?text=first&name=a.bin&type=application/octet-stream`, { method: 'POST', body, headers: { 'Content-Type': 'application/octet-stream' } })
  return response.json()
}, [chat, size])

/** Returns the size of a file if it has that pattern. */
const download = (page, chat, file) => page.evaluate(async (path) => {
  const bytes = new Uint8Array(await (await globalThis.api(path)).arrayBuffer())
  return bytes.every((byte, i) => byte === i % 251) && bytes.length
}, `/chats/${chat}/files/${file}`)

async function step(name, run) {
  const began = Date.now()
  await run()
  console.log(`ok  ${name} (${Date.now() - began} ms)`)
}

const SIZE = 3_000_000 // more chunks than may wait for the page
let ana = await open('ana')
let chat, file

await step('the node starts, and reports its download', async () => {
  assert.equal(await start(ana), 'started')
  assert.equal(await ana.evaluate(() => globalThis.missing), 0)
})

await step('a message and a file are stored, and the page is told', async () => {
  chat = (await call(ana, 'POST', '/chats', { title: 'Trip' })).id
  file = (await upload(ana, chat, SIZE)).files[0].id
  await until('the live event', () => ana.evaluate(() => globalThis.events.some((event) => JSON.stringify(event).includes('first'))))
  assert.equal(await download(ana, chat, file), SIZE)
})

await step('a second tab gets the files when the first is killed', async () => {
  const second = await open('ana')
  const started = start(second)
  await until('the wait for the lock', () => second.evaluate(async () => (await navigator.locks.query()).pending.length === 1))
  await ana.close()
  ana = second
  assert.equal(await started, 'started')
  assert.ok((await texts(ana, chat)).includes('first'))
})

await step('another browser joins by mail, and answers', async () => {
  await call(ana, 'PATCH', '/network/settings', { mailboxes: true })
  await call(ana, 'PUT', `/chats/${chat}/mailbox`, { relays: [trial.relay] })
  const { link } = await call(ana, 'POST', `/chats/${chat}/invites`, {})
  const ben = await open('ben')
  assert.equal(await start(ben), 'started')
  await call(ben, 'PATCH', '/network/settings', { mailboxes: true })
  await call(ben, 'POST', '/joins', { link, name: 'Ben' })
  await until('the join', async () => JSON.stringify(await call(ben, 'GET', '/chats')).includes('Trip'))
  await call(ben, 'POST', `/chats/${chat}/messages`, { text: 'second' })
  await until('the answer', async () => (await texts(ana, chat)).includes('second'))
  await ben.close()
})

await step('a full quota is reported as a full disk', async () => {
  const session = await browser.newCDPSession(ana)
  const origin = new URL(ana.url()).origin
  const { usage } = await session.send('Storage.getUsageAndQuota', { origin })
  await session.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: usage + SIZE / 2 })
  assert.equal((await upload(ana, chat, SIZE)).code, 'storage-full')
  await session.send('Storage.overrideQuotaForOrigin', { origin })
})

await step('with a full quota the node starts, and deleting a file makes room', async () => {
  const page = await open('full')
  assert.equal(await start(page), 'started')
  const notes = (await call(page, 'POST', '/chats', { title: 'Notes' })).id
  const message = (await upload(page, notes, SIZE)).id
  await page.evaluate(() => globalThis.node.stop())
  const session = await browser.newCDPSession(page)
  const origin = new URL(page.url()).origin
  const { usage } = await session.send('Storage.getUsageAndQuota', { origin })
  await session.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: usage })
  assert.equal(await start(page), 'started')
  assert.ok((await texts(page, notes)).includes('first'))
  await call(page, 'DELETE', `/chats/${notes}/messages/${message}`)
  await until('room for a text', () => call(page, 'POST', `/chats/${notes}/messages`, { text: 'again' }).catch(() => false))
  await page.close()
})

await step('a backup restores the chat in another browser', async () => {
  const passphrase = 'correct horse battery staple'
  const backup = await ana.evaluate(async (passphrase) => {
    const response = await globalThis.api('/backup', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ passphrase }) })
    return new Uint8Array(await response.arrayBuffer()).toBase64()
  }, passphrase)
  const restored = await open('restored')
  assert.equal(await start(restored), 'started')
  const answer = await restored.evaluate(async ([backup, passphrase]) => {
    const headers = { 'Content-Type': 'application/octet-stream', 'Demes-Passphrase': encodeURIComponent(passphrase) }
    const response = await globalThis.api('/backup/restore', { method: 'POST', headers, body: Uint8Array.fromBase64(backup) })
    return response.ok || response.text()
  }, [backup, passphrase])
  assert.equal(answer, true)
  await until('the restore', async () => JSON.stringify(await call(restored, 'GET', '/chats')).includes('Trip'))
  assert.ok((await texts(restored, chat)).includes('second'))
  assert.equal(await download(restored, chat, file), SIZE)
  await restored.close()
})

await step('the worker inherits the page\'s policy', async () => {
  const [worker] = ana.workers()
  const violated = await worker.evaluate((address) => new Promise((resolve) => {
    self.addEventListener('securitypolicyviolation', (event) => resolve(event.effectiveDirective))
    fetch(address, { mode: 'no-cors' }).then(() => resolve('nothing'), () => undefined)
  }), `http://ben.localhost:${trial.port}/site.json`)
  assert.equal(violated, 'connect-src')
})

await step('a stopped node ends its events and answers no more', async () => {
  await ana.evaluate(() => globalThis.node.stop())
  assert.equal(await ana.evaluate(() => globalThis.events.at(-1).type), 'closed')
  assert.equal(await ana.evaluate(() => globalThis.api('/node').catch((error) => error.name)), 'TypeError')
})

await browser.close()
trial.stop()
