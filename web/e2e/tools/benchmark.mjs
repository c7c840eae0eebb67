// Measures the starts of the browser app in Chromium on Linux, a guest's and those with a long history: node e2e/tools/benchmark.mjs
// An installed node invites. DEMES_BIN names that program; otherwise it is built.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { launchProfile } from '../fixtures/browser.mjs'
import { composer, say } from '../fixtures/page.mjs'
import { bundle, repository, scratch, startTrial, until } from '../wasm/harness.mjs'

const BYTES_PER_MS = 20e6 / 8 / 1000
const TIMEOUT_MS = 300_000
const LATER_STARTS = 3
/** A start is over after so many seconds in which the page has used next to no processor time. */
const QUIET_S = 4

/** Forwards connections to a port. All of them together receive at most 20 Mbit/s. */
async function slowLine(port) {
  const line = { received: 0 }
  let freeAt = 0
  const server = createServer(async (browser) => {
    const site = connect(port, '127.0.0.1')
    browser.on('error', () => site.destroy()).pipe(site)
    try {
      for await (const chunk of site) {
        freeAt = Math.max(freeAt, performance.now() - 50) + chunk.length / BYTES_PER_MS // a late timer is made up for
        await sleep(Math.max(0, freeAt - performance.now()))
        line.received += chunk.length
        browser.write(chunk)
      }
    } catch { /* the browser has left */ }
    browser.end()
  }).listen(0, '127.0.0.1').unref()
  await once(server, 'listening')
  return Object.assign(line, { home: `http://localhost:${server.address().port}/` })
}

/** Starts an installed node on a folder, and returns a function that calls its API. */
async function startInstalled(data) {
  const program = process.env.DEMES_BIN ?? join(scratch, 'demes')
  if (!process.env.DEMES_BIN) execFileSync('go', ['build', '-o', program, './cmd/demes'], { cwd: repository, stdio: 'inherit' })
  const node = spawn(program, ['run', '--no-browser', '--loopback', '--local-mailboxes', '--data', data, '--name', 'Ana'], { stdio: 'ignore' })
  process.on('exit', () => node.kill('SIGKILL'))
  await until('the installed node', () => existsSync(join(data, 'api-port')) && existsSync(join(data, 'api-token')))
  const read = (name) => readFileSync(join(data, name), 'utf8').trim()
  return async (method, path, body) => {
    const headers = { Authorization: `Bearer ${read('api-token')}`, 'Content-Type': 'application/json' }
    const response = await fetch(`http://127.0.0.1:${read('api-port')}/api/v1${path}`, { method, headers, body: JSON.stringify(body) })
    assert.ok(response.ok, `${method} ${path}: ${response.status}`)
    return JSON.parse((await response.text()) || 'null')
  }
}

/** Resolves when an element has a text. Playwright's own polling would count as the page's processor time. */
const appears = (page, selector, text) => page.evaluate(([selector, text]) => new Promise((resolve) => {
  const look = () => [...document.querySelectorAll(selector)].some((element) => element.textContent.includes(text)) && resolve(observer.disconnect())
  const observer = new MutationObserver(look)
  observer.observe(document, { childList: true, subtree: true, characterData: true })
  look()
}), [selector, text])

/**
 * Runs a visit in a newly started browser. Returns the peak private memory of the page's process in MB, and its processor time in s:
 * until the visit calls `shown`, and until the browser has stopped compiling in the background.
 */
async function measure(profile, visit) {
  const browser = await launchProfile(join(scratch, profile), { locale: 'en-GB', reducedMotion: 'reduce' })
  const [page] = browser.pages()
  page.setDefaultTimeout(TIMEOUT_MS)
  const session = await browser.browser().newBrowserCDPSession()
  const result = { shown: 0, total: 0, peak: 0 }
  const sample = async () => {
    const { processInfo } = await session.send('SystemInfo.getProcessInfo')
    for (const { id, cpuTime } of processInfo.filter(({ type }) => type === 'renderer')) {
      result.peak = Math.max(result.peak, Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))[1]) * 1024 / 1e6)
      result.total = Math.max(result.total, cpuTime)
    }
  }
  const sampler = setInterval(() => sample().catch(() => undefined), 100) // a process may end meanwhile
  await visit(page, () => sample().then(() => { result.shown = result.total }))
  await page.evaluate(() => document.activeElement.blur()) // a caret blinks
  for (let quiet = 0; quiet < QUIET_S;) {
    const before = result.total
    await sleep(1000)
    quiet = result.total - before < 0.035 ? quiet + 1 : 0
  }
  clearInterval(sampler)
  await browser.close()
  return result
}

function report(name, { shown, total, peak }) {
  console.log(`${name}: ${shown.toFixed(1)} s of processor time until shown, ${total.toFixed(1)} s in all, ${Math.round(peak)} MB, load ${loadavg()[0].toFixed(1)}`)
}

/** Starts the app several times until it lists the chat, opens that and writes. Reports the medians. */
async function measureLaterStarts(name, profile, home) {
  const all = []
  for (let start = 0; start < LATER_STARTS; start++) {
    all.push(await measure(profile, async (page, shown) => {
      await page.goto(home, { waitUntil: 'commit' })
      await appears(page, 'nav button', 'Family')
      await shown()
      await page.locator('nav button', { hasText: 'Family' }).first().click()
      await say(page, `Start ${start}`)
      await appears(page, '[data-message]', `Start ${start}`)
    }))
  }
  const median = (key) => all.map((result) => result[key]).sort((a, b) => a - b)[LATER_STARTS >> 1]
  report(name, { shown: median('shown'), total: median('total'), peak: median('peak') })
}

/** Gives a new browser a copy of an installed node's profile, as a kill would leave it, and lets it cache the site. */
async function copyProfile(data, profile, home) {
  const names = readdirSync(data).filter((name) => /^(?:demes\.(?:db|db-wal|redo)|key|mark|profile\.txt)$/.test(name))
  const script = await bundle('e2e/tools/writeProfile.mjs', 'writeProfile')
  await measure(profile, async (page) => {
    await page.route('**/copy', (route) => route.fulfill({ contentType: 'text/html', body: '' }))
    await page.route('**/copy.js', (route) => route.fulfill({ contentType: 'text/javascript', body: script }))
    await page.goto(`${home}copy`)
    await page.evaluate((files) => new Promise((resolve) => {
      const worker = new Worker('/copy.js')
      worker.addEventListener('message', () => resolve(worker.terminate()))
      worker.postMessage(files, [])
    }), names.map((name) => [name, readFileSync(join(data, name), 'base64')]))
    await page.unrouteAll()
    await page.goto(home)
    await appears(page, 'nav button', 'Family')
  })
}

const trial = await startTrial()
const index = await (await fetch(`http://127.0.0.1:${trial.port}/`)).text()
for (const [name] of index.matchAll(/\w+-\w+\.(?:wasm|bin)/g)) await (await fetch(`http://127.0.0.1:${trial.port}/${name}`)).arrayBuffer() // the server compresses it once
const line = await slowLine(trial.port)
const call = await startInstalled(join(scratch, 'inviter'))
await call('PATCH', '/network/settings', { mailboxes: true, web_app: line.home })
const { id } = await call('POST', '/chats', { title: 'Family' })
await call('PUT', `/chats/${id}/mailbox`, { relays: [trial.relay] })
const { link } = await call('POST', `/chats/${id}/invites`, {})

report('the first visit', await measure('guest', async (page, shown) => {
  const began = performance.now()
  const mark = (what) => console.log(`  ${what} after ${((performance.now() - began) / 1000).toFixed(1)} s`)
  await page.goto(link)
  await page.getByRole('button', { name: 'Join in this browser' }).click()
  await page.getByLabel('Your name').fill('Ben')
  await page.getByRole('button', { name: 'Agree and join' }).click()
  await composer(page).waitFor()
  await shown()
  mark('in the chat')
  await say(page, 'Hello')
  await until('the message', async () => (await call('GET', `/chats/${id}/messages`)).messages.some(({ text }) => text === 'Hello'), TIMEOUT_MS)
  mark('the inviter has the first message')
}))
console.log(`download: ${(line.received / 1e6).toFixed(1)} MB`)
await measureLaterStarts('a later start', 'guest', line.home)

const data = join(scratch, 'history')
const write = await startInstalled(data)
const long = (await write('POST', '/chats', { title: 'Family' })).id
let written = 0
for (const count of [2000, 20_000]) {
  while (written < count) await write('POST', `/chats/${long}/messages`, { text: `Message ${++written}, about our plans for the weekend` })
  await write('POST', `/chats/${long}/read`, { position: count })
  await sleep(3000) // the copy must not overlap a write
  await copyProfile(data, `history-${count}`, line.home)
  await measureLaterStarts(`a later start with ${count} messages`, `history-${count}`, line.home)
}
process.exit()
