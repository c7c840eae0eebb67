// A browser with a profile on disk is killed while it stores messages, starts without a network, and is updated.
// DEMES_KILLS says how often it is killed.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { launchProfile } from '../../fixtures/browser.mjs'
import { chatIn, composer, row, say } from '../../fixtures/page.mjs'
import { startSite, WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { eventually, heading, newTab, startChat } from '../../fixtures/webapp/visitor.mjs'
import { saveChat, savedPages } from '../../fixtures/savedChat.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const KILLS = Number(process.env.DEMES_KILLS ?? 2)
/** So many messages are written at once. The kill comes when one of them is shown as stored. */
const BURST = 6

/** Starts the browser on its profile. `kill` ends all its processes at once. */
async function launch(nodes, watch) {
  const context = await launchProfile(join(nodes.folder, 'profile'), { locale: 'en-GB' }, ...WEBAPP_TEST.flags)
  const tools = await context.browser().newBrowserCDPSession()
  const { id } = (await tools.send('SystemInfo.getProcessInfo')).processInfo.find(({ type }) => type === 'browser')
  let isKilled = false
  const kill = () => {
    if (!isKilled) process.kill(-id, 'SIGKILL') // Playwright has made it the leader of a process group
    isKilled = true
  }
  context.once('close', () => { isKilled = true })
  nodes.adopt('browser', { kill })
  return { context, kill, page: await newTab(context, 'ana', watch) }
}

async function openDiary(page, site) {
  await page.goto(site.home)
  await chatIn(page, /^Diary/).click()
  await composer(page).waitFor()
}

/** Runs in the page: sends texts, and logs each once it is drawn as a message of the node, and no longer as one that the page has queued. */
async function writeAndReport(texts) {
  const unseen = new Set(texts)
  new MutationObserver(() => {
    const stored = [...document.querySelectorAll('.message[data-message]')].map((message) => message.textContent).join()
    for (const text of unseen) if (stored.includes(text) && unseen.delete(text)) console.log(`stored ${text}`)
  }).observe(document.body, { childList: true, subtree: true, attributes: true })
  const field = document.querySelector('.composer-field')
  field.focus()
  for (const text of texts) {
    field.dispatchEvent(new InputEvent('beforeinput')) // a keyboard sends that, and execCommand does not
    document.execCommand('insertText', false, text)
    await new Promise(requestAnimationFrame)
    field.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', bubbles: true }))
    await new Promise(requestAnimationFrame)
  }
}

/** Kills the browser in the middle of a burst of messages, and returns those that it has shown as stored. */
async function killWhileWriting({ context, kill, page }, round) {
  const shown = []
  page.on('console', (message) => {
    if (!message.text().startsWith('stored ')) return
    shown.push(message.text().slice('stored '.length))
    if (shown.length > round % (BURST - 1)) kill()
  })
  const closed = once(context, 'close')
  await composer(page).fill('') // a draft may have been stored
  const texts = Array.from({ length: BURST }, (_, at) => `entry ${round}-${at}.`)
  await page.evaluate(writeAndReport, texts).catch((error) => assert.ok(shown.length > 0, error))
  await closed
  return shown
}

const registration = (page) => page.evaluate(async () => {
  const { installing, waiting, active } = (await navigator.serviceWorker.getRegistration()) ?? {}
  const sites = (await caches.keys()).filter((name) => name !== 'demes last screen')
  return { installing: Boolean(installing), waiting: Boolean(waiting), active: active?.state === 'activated', caches: sites.length }
})

const versionOf = (page) => page.evaluate(() => JSON.parse(document.querySelector('meta[name=demes-webapp]').content).version)

/** Runs in the page: records which icons and manifest it has when it asks the new version to take over. */
function recordLinksAtActivation() {
  const { postMessage } = ServiceWorker.prototype
  ServiceWorker.prototype.postMessage = function (message, ports) {
    const links = [...document.querySelectorAll('link[rel*=icon], link[rel=manifest]')]
    if (message === 'activate') sessionStorage.links = links.map(({ href }) => href).join(' ')
    postMessage.call(this, message, ports)
  }
}

async function offline({ page, site, step }) {
  step('webapp: it starts without a network')
  await eventually('the site is cached', async () => (await registration(page)).active)
  site.stop()
  await page.context().setOffline(true)
  await openDiary(page, site)
  await say(page, 'written offline')
  await row(page, 'written offline').and(page.locator('[data-message]')).waitFor()
  await page.context().setOffline(false)
  await site.start()
}

async function updates({ page, site, watch, step }) {
  step('webapp: a version with a spoiled file is not taken')
  site.publish('spoiled', 'assets/app.css')
  const seen = site.requested.length
  await openDiary(page, site)
  await eventually('the update was tried', async () => site.requested.slice(seen).includes('/assets/app.css') && !(await registration(page)).installing)
  assert.deepEqual(await registration(page), { installing: false, waiting: false, active: true, caches: 1 })

  step('webapp: a new version waits while a tab runs the old one')
  site.publish('second')
  await openDiary(page, site)
  await eventually('the update waits', async () => (await registration(page)).waiting)
  const second = await newTab(page.context(), 'second tab', watch)
  await second.goto(site.home)
  await heading(second, 'DeMes is open in another tab').waitFor()
  assert.deepEqual([await versionOf(page), await versionOf(second)], ['first', 'first'])
  await second.close()

  step('webapp: the only tab starts the new version, all of it from the cache')
  site.stop()
  await page.addInitScript(recordLinksAtActivation)
  await page.evaluate(() => location.reload())
  await eventually('the page is the new one', () => versionOf(page).then((version) => version === 'second', () => false))
  await row(page, 'written offline').waitFor()
  assert.equal(await page.evaluate(() => sessionStorage.links), 'data:,', 'a fetch by the browser could have stalled the update')
  assert.equal(await page.locator('link[href="/icon.svg"], link[rel=apple-touch-icon], link[rel=manifest]').count(), 3)
  assert.deepEqual(await registration(page), { installing: false, waiting: false, active: true, caches: 1 })
}

test('webappKills', { tag: '@chromium' }, async ({ nodes, watch, step }) => {
  const site = await startSite(nodes)
  await nodes.kill('alice')
  let browser = await launch(nodes, watch)
  // Nobody else is in the chat, so a message can come back only from this browser's files.
  await startChat(browser.page, site.home, 'Ana', 'Diary')
  const stored = []
  for (let round = 0; round < KILLS; round++) {
    const shown = await killWhileWriting(browser, round)
    step(`webapp: kill ${round + 1} of ${KILLS}, after ${shown.length} of ${BURST} messages`)
    stored.push(...shown)
    browser = await launch(nodes, watch)
    await openDiary(browser.page, site)
    for (const text of shown) await row(browser.page, text).and(browser.page.locator('[data-message]')).waitFor() // the page may be resending it
  }
  const { page } = browser
  const whole = savedPages(await saveChat(page)).map((path) => readFileSync(path, 'utf8')).join('')
  assert.deepEqual(stored.filter((text) => !whole.includes(text)), [])
  step(`webapp: all ${stored.length} messages that were shown as stored are there`)

  await offline({ page, site, step })
  await updates({ page, site, watch, step })
  await browser.context.close() // a kill would race with the end of the trace
})
