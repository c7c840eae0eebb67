// Another program had the node's port, and left a service worker in the browser. DeMes opens all the same, and the worker sees no secret.
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { until } from '../fixtures/member.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000

/** How workers answer. The first two are those of offline apps. */
const HABITS = {
  'one page for every address': `request.mode === 'navigate' ? caches.match('/') : fetch(request)`,
  'the cache first': `caches.match(request).then((kept) => kept ?? fetch(request))`,
  'the network first': `fetch(request).catch(() => caches.match(request))`,
}

/** Not a worker: the page may stay in the browser's cache for a year. */
const KEPT = 'a page in the cache'

/** A worker that notes every address and token that it sees, as names of caches. */
const worker = (habit) => `
addEventListener('install', (event) => event.waitUntil(caches.open('app').then((cache) => cache.add('/'))))
addEventListener('activate', (event) => event.waitUntil(clients.claim()))
addEventListener('fetch', (event) => {
  const { request } = event
  event.respondWith(caches.open('saw ' + request.url + ' ' + (request.headers.get('Authorization') ?? '')).then(() => ${HABITS[habit]}))
})`

/** Its page notes its address too, and changes it as routers do. */
const OLD_PAGE = `<!doctype html><title>Old</title><h1>The old project</h1><script>
caches.open('saw ' + location.href)
history.replaceState(null, '', '/home')
navigator.serviceWorker.register('/js/worker.js', { scope: '/' })
</script>`

/** Serves the old project until `visit` is done. */
async function withOldProject(port, habit, visit) {
  const server = createServer((request, answer) => {
    if (habit === KEPT) answer.writeHead(200, { 'Content-Type': 'text/html', 'Cache-Control': 'max-age=31536000' }).end(OLD_PAGE)
    else if (request.url === '/js/worker.js') answer.writeHead(200, { 'Content-Type': 'text/javascript', 'Service-Worker-Allowed': '/' }).end(worker(habit))
    else answer.writeHead(200, { 'Content-Type': 'text/html' }).end(OLD_PAGE)
  })
  await new Promise((done) => { server.listen(port, '127.0.0.1', done) })
  await visit()
  server.closeAllConnections()
  await new Promise((done) => { server.close(done) })
}

/** Runs `demes open`, and returns the address of what it gives to the system's browser. */
async function opened(nodes) {
  const programs = join(nodes.folder, 'programs')
  const told = join(programs, 'opened')
  mkdirSync(programs, { recursive: true })
  rmSync(told, { force: true })
  for (const name of ['xdg-open', 'open']) writeFileSync(join(programs, name), `#!/bin/sh\necho "$1" >'${told}'\n`, { mode: 0o700 })
  nodes.command('alice', ['open'], { PATH: programs, HOME: programs, DISPLAY: ':0', SSH_CONNECTION: '', SSH_TTY: '' })
  await until('the browser is asked', () => existsSync(told) && readFileSync(told, 'utf8').endsWith('\n'))
  return pathToFileURL(readFileSync(told, 'utf8').trim()).href
}

/** The ways to the page. `at` are the names that have a worker. */
const WAYS = {
  'demes open': { at: ['localhost', '127.0.0.1'], address: opened },
  'demes open --print': { at: ['localhost', '127.0.0.1'], address: (nodes) => nodes.command('alice', ['open', '--print']).trim() },
  'the first line of demes run': { at: ['localhost'], address: (nodes) => nodes.urls.alice.replace('localhost', '127.0.0.1') },
  'a bookmark': { at: ['localhost'], signedIn: true, address: (nodes) => `http://${nodes.address('alice')}/` },
  'a bookmark of the IP address': { at: ['localhost', '127.0.0.1'], signedIn: true, address: (nodes) => `http://${nodes.address('alice').replace('localhost', '127.0.0.1')}/` },
}

/** Opens an address that leads on by itself, and waits for DeMes. */
async function arrive(page, address) {
  await page.goto(address, { waitUntil: 'commit' }).catch(() => undefined) // the next address may interrupt it
  await until('DeMes is shown', () => page.locator('.list-item', { hasText: 'alice' }).first().isVisible().catch(() => false))
}

async function prepare({ browser, nodes }, habit, way) {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(SOON_MS)
  if (WAYS[way].signedIn) {
    await page.goto(nodes.urls.alice)
    await page.locator('.list-item', { hasText: 'alice' }).first().waitFor()
    await page.evaluate(() => sessionStorage.clear()) // only its key is left
    await page.goto('about:blank')
  }
  return { page, habit, way }
}

async function install({ page, habit, way }, port) {
  await withOldProject(port, habit, async () => {
    for (const name of WAYS[way].at) {
      await page.goto(`http://${name}:${port}/`)
      await page.waitForFunction(async () => (await caches.keys()).length > 0)
      if (habit !== KEPT) await page.waitForFunction(() => navigator.serviceWorker.controller !== null)
    }
    await page.goto('about:blank')
  })
}

const CASES = [
  ...Object.keys(WAYS).map((way) => ['one page for every address', way]),
  ['the cache first', 'demes open'],
  ['the network first', 'a bookmark'],
  [KEPT, 'demes open'],
]

test.use({ guests: [] })

test('leftWorker', { tag: ['@chromium', '@firefox'] }, async ({ browser, nodes, step }) => {
  const { port } = new URL(nodes.urls.alice)
  const cases = []
  for (const [habit, way] of CASES) cases.push(await prepare({ browser, nodes }, habit, way))
  step('leftWorker: another program has the port')
  await nodes.kill('alice')
  for (const one of cases) await install(one, port)
  await nodes.restart('alice')

  for (const { page, habit, way } of cases) {
    step(`leftWorker: ${way}, after ${habit}`)
    const address = await WAYS[way].address(nodes)
    assert.ok(WAYS[way].signedIn || !WAYS[way].at.includes(new URL(address).hostname), `${address} takes the secret to a worker`)
    await arrive(page, address)
    assert.equal(page.url(), `http://localhost:${port}/`)
    assert.deepEqual(await page.evaluate(async () => [navigator.serviceWorker.controller, await navigator.serviceWorker.getRegistrations()]), [null, []])
    const noted = await page.evaluate(async () => (await caches.keys()).filter((name) => name.startsWith('saw ')))
    assert.ok(noted.length > 0, 'the worker notes nothing')
    assert.deepEqual(noted.filter((each) => /code=|token=|Bearer/.test(each)), [])
    await page.context().close()
  }
})
