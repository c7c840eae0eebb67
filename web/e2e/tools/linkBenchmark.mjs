// Measures browsers that are linked through a server, in Chromium on Linux: DEMES_BIN=PROGRAM DEMES_SITE=FOLDER node e2e/tools/linkBenchmark.mjs
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { launchProfile } from '../fixtures/browser.mjs'
import { realNodes } from '../fixtures/nodes.mjs'
import { composer, row, say } from '../fixtures/page.mjs'
import { acceptServer, download, foundChat, freeOrigin, keeperLink, saveButton, startKeeper } from '../fixtures/webapp/ownServer.mjs'
import { eventually, join, newTab } from '../fixtures/webapp/visitor.mjs'

const TEXTS = 21
const TEXT_INTERVAL_MS = 400
const FILE_BYTES = 100e6
/** How long a transfer runs before its page is reloaded. */
const RELOAD_AFTER_MS = 2000

const report = (words) => console.log(`${words}, load ${loadavg()[0].toFixed(1)}`)
const isLinked = (page) => page.getByText('3 of 3 online').first().waitFor()

async function startBrowser(name) {
  const profile = await launchProfile(`${nodes.folder}/${name}`, { locale: 'en-GB', reducedMotion: 'reduce' })
  return newTab(profile, name, () => undefined)
}

/** Returns the ms from the Enter key in one page until the other has the text. */
async function timeText(from, to, text) {
  const shown = to.evaluate((wanted) => new Promise((resolve) => {
    new MutationObserver((_, observer) => {
      if (!document.querySelector('[role=log]').textContent.includes(wanted)) return
      observer.disconnect()
      resolve(Date.now())
    }).observe(document, { childList: true, subtree: true })
  }), text)
  const pressed = from.evaluate(() => new Promise((resolve) => addEventListener('keydown', () => resolve(Date.now()), { once: true, capture: true })))
  await composer(from).fill(text)
  await composer(from).press('Enter')
  return await shown - await pressed
}

/** Reports how long some work takes, and the peak private memory of the page's process. */
async function measure(name, page, work) {
  const session = await page.context().browser().newBrowserCDPSession()
  let peakKB = 0
  const sample = async () => {
    const { processInfo } = await session.send('SystemInfo.getProcessInfo')
    for (const { id } of processInfo.filter(({ type }) => type === 'renderer')) {
      peakKB = Math.max(peakKB, Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))[1]))
    }
  }
  const sampler = setInterval(() => sample().catch(() => undefined), 100) // a process may end meanwhile
  const began = Date.now()
  const peakMB = () => Math.round(peakKB * 1024 / 1e6)
  await work(() => report(`${name}, before the reload: ${peakMB()} MB`))
  clearInterval(sampler)
  report(`${name}: ${Math.round((Date.now() - began) / 1000)} s, ${peakMB()} MB`)
}

async function reloadSoon(page, onReload) {
  await sleep(RELOAD_AFTER_MS)
  onReload()
  await page.reload()
  await isLinked(page)
}

const nodes = await realNodes(process.env.DEMES_BIN, { guests: [], lobby: false })
process.on('exit', nodes.close)
const alice = await foundChat(nodes)
const origin = await freeOrigin()
await startKeeper(nodes, 'box', { origin, link: keeperLink(nodes) })
await acceptServer(alice, 'box')
const { link } = await alice.call('POST', '/invites', { uses: 2 })
const [firstVisit, cleo] = await Promise.all(['Ben', 'Cleo'].map(startBrowser))
await Promise.all([join(firstVisit, link, 'Ben'), join(cleo, link, 'Cleo')])
await isLinked(cleo)
await firstVisit.context().close()

const ben = await startBrowser('Ben')
await measure('a later start, until its first text has arrived', ben, async () => {
  await ben.goto(origin)
  await isLinked(ben)
  await timeText(ben, cleo, 'Back again.')
})

const times = []
for (let n = 0; n < TEXTS; n++) {
  await sleep(TEXT_INTERVAL_MS)
  times.push(await timeText(ben, cleo, `Text ${n}.`))
}
times.sort((a, b) => a - b)
report(`a text between two browsers: median ${times[TEXTS >> 1]} ms, from ${times[0]} to ${times.at(-1)} ms`)

const film = randomBytes(FILE_BYTES)
writeFileSync(`${nodes.folder}/film.bin`, film)
await measure('100 MB from a browser', ben, async (onReload) => {
  await ben.locator('input[type=file]').setInputFiles(`${nodes.folder}/film.bin`)
  await say(ben, 'The film')
  await row(cleo, 'The film').waitFor()
  await reloadSoon(ben, onReload)
  await eventually('another device has the film', async () => (await alice.fileOf('The film'))?.copies >= 2)
})
await measure('100 MB to a browser', cleo, async (onReload) => {
  await saveButton(row(cleo, 'The film')).click()
  await reloadSoon(cleo, onReload)
  assert.ok(film.equals(readFileSync(await download(cleo, row(cleo, 'The film')))))
})
await Promise.all([ben, cleo].map((page) => page.context().close()))
process.exit()
