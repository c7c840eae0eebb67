// One visit of a phone-sized Chromium on Linux, with the processor time and the memory of its page's process.
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { launchProfile } from '../fixtures/browser.mjs'
import { setHidden } from '../fixtures/webapp/visitor.mjs'

const TIMEOUT_MS = 600_000
const SAMPLE_INTERVAL_MS = 100
/** A page is quiet after two seconds with less processor time than this each. One that never is gets MAX_QUIET_S. */
const QUIET_S = 0.035
const MAX_QUIET_S = 30

/** A process or thread may have ended. */
function orNothing(read, nothing) {
  try {
    return read()
  } catch {
    return nothing
  }
}

const readProc = (path) => orNothing(() => readFileSync(`/proc/${path}`, 'utf8'), '')

/** Follows the renderers of a browser. */
class Meter {
  peakMB = 0
  #session
  #renderers = []
  /** The seconds of each thread, as last seen. */
  #threads = new Map()

  constructor(session) {
    this.#session = session
  }

  async sample() {
    const { processInfo } = await this.#session.send('SystemInfo.getProcessInfo')
    this.#renderers = processInfo.filter(({ type }) => type === 'renderer').map(({ id }) => id)
    const privateKB = this.#renderers.map((id) => Number(/RssAnon:\s*(\d+)/u.exec(readProc(`${id}/status`))?.[1] ?? 0))
    this.peakMB = Math.max(this.peakMB, ...privateKB.map((kb) => Math.round(kb * 1024 / 1e6)))
  }

  /** Returns the processor time so far. Without `withPool` it leaves out the threads in which Chromium compiles: nothing waits for those. */
  seconds(withPool = false) {
    for (const id of this.#renderers) {
      for (const thread of orNothing(() => readdirSync(`/proc/${id}/task`), [])) {
        const nanoseconds = Number.parseInt(readProc(`${id}/task/${thread}/schedstat`), 10)
        if (nanoseconds > 0) this.#threads.set(thread, { seconds: nanoseconds / 1e9, isPool: readProc(`${id}/task/${thread}/comm`).startsWith('ThreadPool') })
      }
    }
    return [...this.#threads.values()].filter(({ isPool }) => withPool || !isPool).reduce((sum, { seconds }) => sum + seconds, 0)
  }

  async awaitQuiet() {
    for (let quiet = 0, left = MAX_QUIET_S; quiet < 2 && left > 0; left--) {
      const before = this.seconds(true)
      await sleep(1000)
      quiet = this.seconds(true) - before < QUIET_S ? quiet + 1 : 0
    }
  }
}

/** Runs in the page, and reports each text once it is painted. Playwright's own polling would count as the page's time. */
function watchFor(texts) {
  const open = new Set(texts)
  const observer = new MutationObserver(() => {
    const shown = document.querySelector('[role=log]')?.textContent ?? ''
    for (const text of [...open].filter((each) => shown.includes(each))) {
      open.delete(text)
      requestAnimationFrame(() => setTimeout(() => globalThis.reportShown(text)))
    }
    if (open.size === 0) observer.disconnect()
  })
  observer.observe(document, { childList: true, subtree: true, characterData: true })
}

function toolsFor(page, meter) {
  return {
    page,
    /** Returns the processor time of some work, in s. */
    async timeOf(work) {
      await meter.awaitQuiet()
      const before = meter.seconds(true)
      await work()
      return meter.seconds(true) - before
    },
    /** Returns the processor time until the page has nothing more to do, in s. */
    async timeUntilQuiet() {
      const before = meter.seconds()
      await meter.awaitQuiet()
      return meter.seconds() - before
    },
    /** Returns the processor time from `load` until each text is in the chat, in s. */
    async timeUntilShown(texts, load) {
      const waiting = new Map()
      const shown = texts.map((text) => new Promise((resolve) => { waiting.set(text, resolve) }))
      await page.exposeFunction('reportShown', (text) => waiting.get(text)(meter.seconds()))
      await page.addInitScript(watchFor, texts)
      await meter.awaitQuiet()
      const before = meter.seconds()
      await load()
      return (await Promise.all(shown)).map((seconds) => seconds - before)
    },
    /** Returns a function that says how many bytes the page and its workers have fetched over HTTP since, each address once. */
    countDownload() {
      const sizes = []
      page.context().on('requestfinished', (request) => sizes.push(request.sizes().then(({ responseBodySize }) => [request.url(), responseBodySize], () => ['', 0])))
      return async () => [...new Map((await Promise.all(sizes)).toSorted((a, b) => a[1] - b[1])).values()].reduce((sum, size) => sum + Math.max(0, size), 0)
    },
  }
}

/** Starts the browser with a profile, runs `work`, and leaves as a user does. Returns the result of `work`, with `peakMB`. */
export async function visit(profile, work) {
  const browser = await launchProfile(profile, { locale: 'en-GB', reducedMotion: 'reduce', viewport: { width: 390, height: 800 } })
  const [page] = browser.pages()
  page.setDefaultTimeout(TIMEOUT_MS)
  const meter = new Meter(await browser.browser().newBrowserCDPSession())
  await meter.sample()
  const sampler = setInterval(() => meter.sample().catch(() => undefined), SAMPLE_INTERVAL_MS)
  const result = await work(toolsFor(page, meter))
  await page.evaluate(() => document.activeElement?.blur()) // a caret blinks
  await meter.awaitQuiet()
  await setHidden(page, true)
  await meter.awaitQuiet()
  clearInterval(sampler)
  await browser.close()
  return { ...result, peakMB: meter.peakMB }
}
