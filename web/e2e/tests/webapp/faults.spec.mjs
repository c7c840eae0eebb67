// Ben sends texts and photos while his phone does to the tab what phones do. Nothing that the chat has shown may be lost, and the app must
// recover without a tap. DEMES_FAULTS says how many faults there are, and DEMES_SEED chooses them.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { chatIn, composer, row, say } from '../../fixtures/page.mjs'
import { startSite } from '../../fixtures/webapp/site.mjs'
import { eventually, installedMember, join, newTab, newVisitor, paintPhoto } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const COUNT = Number(process.env.DEMES_FAULTS ?? 12)
const SEED = Number(process.env.DEMES_SEED ?? 1)

/** Returns a function that draws a whole number below its argument. */
function seeded(seed) {
  let state = seed
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}

/** Runs in the workers: closes their files or sockets at the page's word, as the browser would. */
function obeyFaults() {
  const [files, sockets] = [[], []]
  let isOffline = false
  const { createSyncAccessHandle } = FileSystemFileHandle.prototype
  FileSystemFileHandle.prototype.createSyncAccessHandle = async function () {
    const handle = await createSyncAccessHandle.call(this)
    files.push(handle)
    return handle
  }
  self.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args)
      sockets.push(this)
      if (isOffline) this.close()
    }
  }
  new BroadcastChannel('faults').addEventListener('message', ({ data: fault }) => {
    isOffline = fault === 'offline'
    for (const one of ({ files, sockets, offline: sockets }[fault] ?? []).splice(0)) one.close()
  })
}

// oxlint-disable-next-line unicorn/require-post-message-target-origin
const tellWorker = (page, fault) => page.evaluate((word) => new BroadcastChannel('faults').postMessage(word), fault)

const setHidden = (page, hidden) => page.evaluate((is) => {
  Object.defineProperties(document, { hidden: { value: is, configurable: true }, visibilityState: { value: is ? 'hidden' : 'visible', configurable: true } })
  document.dispatchEvent(new Event('visibilitychange'))
}, hidden)

async function whileHidden(page, work) {
  await setHidden(page, true)
  await work()
  await setHidden(page, false)
}

/** Each fault lasts while `pause` runs. */
const FAULTS = {
  async ended(scene, pause) {
    const context = scene.page.context()
    await scene.page.close()
    await pause()
    scene.page = await newTab(context, 'ben', scene.watch)
    await scene.page.goto(scene.site.home)
  },
  hidden: ({ page }, pause) => whileHidden(page, pause),
  frozen: ({ page }, pause) => whileHidden(page, async () => {
    const tools = await page.context().newCDPSession(page)
    await tools.send('Page.setWebLifecycleState', { state: 'frozen' })
    await pause()
    await tools.send('Page.setWebLifecycleState', { state: 'active' })
    await tools.detach()
  }),
  async offline({ page }, pause) {
    await tellWorker(page, 'offline')
    await page.context().setOffline(true)
    await page.getByRole('main').getByText(/^(?:You are offline|No connection)$/u).waitFor() // a namespace is offline already, and gets no event
    await pause()
    await tellWorker(page, 'online')
    await page.context().setOffline(false)
  },
  files: ({ page }, pause) => whileHidden(page, () => tellWorker(page, 'files').then(pause)),
  sockets: ({ page }, pause) => tellWorker(page, 'sockets').then(pause),
}

/** Sends a text, a photo, or a photo and a text behind it. Returns their texts, once the chat shows them. */
async function write(page, round, kind) {
  const texts = [['text'], ['photo'], ['photo', 'text']][kind].map((what) => `${what} ${round}.`)
  if (kind > 0) await page.locator('input[type=file]').setInputFiles({ name: 'lake.jpg', mimeType: 'image/jpeg', buffer: Buffer.from(await page.evaluate(paintPhoto), 'base64') })
  for (const text of texts) await say(page, text)
  await row(page, texts.at(-1)).waitFor()
  return texts
}

test('webappFaults', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const site = await startSite(nodes, obeyFaults)
  await nodes.kill('alice')
  const alice = await installedMember(nodes, site, 'alice')
  const { id } = await alice.call('POST', '/chats', { title: 'Family' })
  await alice.call('PUT', `/chats/${id}/mailbox`, {})
  const scene = { site, watch, page: await newVisitor(browser, 'ben', watch) }
  await join(scene.page, (await alice.call('POST', `/chats/${id}/invites`, {})).link, 'Ben')
  const arrived = async () => (await alice.call('GET', `/chats/${id}/messages?limit=500`)).messages
    .filter(({ mine, text, files }) => !mine && (text.startsWith('text') || files[0].here))
    .map(({ text }) => text)

  const [draw, shown, times] = [seeded(SEED), [], []]
  let names = []
  for (let round = 0; round < COUNT; round++) {
    if (names.length === 0) names = Object.keys(FAULTS)
    const [name] = names.splice(draw(names.length), 1)
    shown.push(...await write(scene.page, round, draw(3)))
    await sleep(draw(2) * draw(600))
    const length = draw(1500)
    let endedAt
    await FAULTS[name](scene, () => sleep(length).then(() => (endedAt = Date.now())))
    await alice.call('POST', `/chats/${id}/messages`, { text: `answer ${round}.` })
    await chatIn(scene.page, /^Family/).click()
    await row(scene.page, `answer ${round}.`).waitFor()
    await eventually(`alice has all that was shown before fault ${round + 1}`, async () => (await arrived()).length >= shown.length)
    assert.deepEqual(await arrived(), shown)
    await composer(scene.page).fill('') // a draft may have been stored
    times.push(Date.now() - endedAt)
    step(`webapp faults: ${round + 1} of ${COUNT}, ${name}: both ways work after ${times.at(-1)} ms`)
  }
  times.sort((a, b) => a - b)
  step(`webapp faults: all ${shown.length} messages arrived once, in order; recovery took ${times[COUNT >> 1]} ms, and at most ${times.at(-1)} ms`)
})
