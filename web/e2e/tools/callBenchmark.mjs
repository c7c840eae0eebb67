// Measures a call of two Chromiums behind strict routers, on Linux: DEMES_BIN=PROGRAM DEMES_SITE=FOLDER node e2e/tools/callBenchmark.mjs
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { say } from '../fixtures/page.mjs'
import { allHear, chatWithServer, hangUp, newCaller, press } from '../fixtures/webapp/calling.mjs'
import { newHosting, ORIGIN } from '../fixtures/webapp/hosting.mjs'
import { button, join } from '../fixtures/webapp/visitor.mjs'

const ROUNDS = 3
const WINDOW_MS = 15_000
const TEXT_INTERVAL_MS = 1000
const FILE_BYTES = 5e6
/** The sound that was buffered before a change of network has ended by then. */
const DRAIN_MS = 500
const TICKS_PER_SECOND = 100

const report = (words) => console.log(`${words}, load ${loadavg()[0].toFixed(1)}`)

/** Runs in a page: the totals of the voice that its connected peers have received, and their round trip. */
async function voiceTotals() {
  const total = { packets: 0, energy: 0, buffered: 0, samples: 0, roundTrip: 0 }
  for (const peer of window.seen.peers.filter(({ connectionState }) => connectionState === 'connected')) {
    for (const stats of (await peer.getStats()).values()) {
      if (stats.type === 'candidate-pair' && stats.nominated) total.roundTrip = stats.totalRoundTripTime / stats.responsesReceived
      if (stats.type !== 'inbound-rtp' || stats.kind !== 'audio') continue
      total.packets += stats.packetsReceived
      total.energy += stats.totalAudioEnergy
      total.buffered += stats.jitterBufferDelay
      total.samples += stats.jitterBufferEmittedCount
    }
  }
  return total
}

/** Returns the time at which a page next receives packets and plays sound. */
async function nextSound({ page }) {
  for (let before = await page.evaluate(voiceTotals); ; await sleep(20)) {
    const now = await page.evaluate(voiceTotals)
    if (now.packets > before.packets && now.energy > before.energy) return Date.now()
    before = now
  }
}

const bothHear = async (callers) => Math.max(...await Promise.all(callers.map(nextSound)))

/** Returns a page's mean delay of the voice during some work, in ms: the time in its jitter buffer, and half a round trip. */
async function delayDuring(work, page) {
  const before = await page.evaluate(voiceTotals)
  await work
  const after = await page.evaluate(voiceTotals)
  return Math.round(1000 * ((after.buffered - before.buffered) / (after.samples - before.samples) + after.roundTrip / 2))
}

/** Opens an empty page in a caller's browser, with one connection through the same relay. */
async function openBarePage({ page }) {
  const iceServers = await page.evaluate(() => window.seen.peers.at(-1).getConfiguration().iceServers)
  const bare = await page.context().browser().newPage()
  await bare.route(`${ORIGIN}/bare`, (route) => route.fulfill({ contentType: 'text/html', body: '' }))
  await bare.goto(`${ORIGIN}/bare`)
  await bare.evaluate(async (servers) => {
    const peer = new RTCPeerConnection({ iceServers: servers })
    const audio = { echoCancellation: false, noiseSuppression: false, autoGainControl: false }
    peer.addTrack((await navigator.mediaDevices.getUserMedia({ audio })).getTracks()[0])
    window.seen = { peers: [peer], player: new Audio() }
    peer.addEventListener('track', ({ track }) => Object.assign(window.seen.player, { autoplay: true, srcObject: new MediaStream([track]) }))
  }, iceServers)
  return bare
}

/** Runs in a bare page: applies the other side's description, and returns its own once that names the relay. */
async function exchange(remote) {
  const [peer] = window.seen.peers
  if (remote) await peer.setRemoteDescription(remote)
  if (remote?.type === 'answer') return null
  const hasRelay = new Promise((resolve) => { peer.addEventListener('icecandidate', ({ candidate }) => candidate?.type === 'relay' && resolve()) })
  await peer.setLocalDescription()
  await hasRelay
  return peer.localDescription.toJSON()
}

async function sendTextsAndFile({ page }) {
  writeFileSync(`${nodes.folder}/film.bin`, randomBytes(FILE_BYTES))
  await page.locator('input[type=file]').setInputFiles(`${nodes.folder}/film.bin`)
  for (const end = Date.now() + WINDOW_MS; Date.now() < end; await sleep(TEXT_INTERVAL_MS)) await say(page, `Text at ${Date.now()}`)
}

function usageOf({ pid }) {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ').slice(13, 15).map(Number)
  const kilobytes = Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1])
  return { seconds: (user + system) / TICKS_PER_SECOND, megabytes: kilobytes * 1024 / 1e6 }
}

const nodes = await newHosting(process.env.DEMES_BIN)
process.on('exit', nodes.close)
const setting = { nodes, watch: () => undefined, browsers: [] }
const { alice, server } = await chatWithServer(nodes)
const link = await alice.command('invite', '--uses', '2')
const both = await Promise.all([['Ben', 500], ['Cleo', 800]].map(async ([name, tone]) => {
  const caller = await newCaller(setting, name, tone, await nodes.internet.home())
  await join(caller.page, link, name)
  return caller
}))
const [ben, cleo] = both
await Promise.all(both.map(({ page }) => page.getByText('3 of 3 online').first().waitFor()))
const idle = usageOf(server)

const answers = []
for (let round = 0; round < ROUNDS; round++) {
  if (round > 0) await hangUp(...both)
  await press(ben, 'Start a call')
  await button(cleo.page, 'Join the call').first().waitFor()
  const clicked = cleo.page.evaluate(() => new Promise((resolve) => { addEventListener('click', () => resolve(Date.now()), { once: true, capture: true }) }))
  await press(cleo, 'Join the call')
  answers.push(await bothHear(both) - await clicked)
}
await allHear(...both)
report(`from answering until both hear: ${answers.join(', ')} ms`)

await Promise.all(both.map((caller) => press(caller, 'Turn camera on')))
const before = usageOf(server)
await sleep(WINDOW_MS)
const after = usageOf(server)
const share = 100 * (after.seconds - before.seconds) / (WINDOW_MS / 1000)
report(`the whole server in a video call: ${share.toFixed(1)} % of a core, ${(after.megabytes - idle.megabytes).toFixed(1)} MB more than before any call`)
await Promise.all(both.map((caller) => press(caller, 'Turn camera off')))

const recoveries = []
for (let round = 0; round < ROUNDS; round++) {
  const moved = Date.now()
  await nodes.internet.move(both[round % 2].computer)
  await sleep(DRAIN_MS)
  recoveries.push(await bothHear(both) - moved)
}
report(`from a change of network until both hear: ${recoveries.join(', ')} ms`)

const [bareBen, bareCleo] = await Promise.all(both.map(openBarePage))
await bareBen.evaluate(exchange, await bareCleo.evaluate(exchange, await bareBen.evaluate(exchange, null)))
await bothHear([{ page: bareBen }, { page: bareCleo }])
await sleep(WINDOW_MS / 3) // the jitter buffers adapt
const work = sendTextsAndFile(ben)
const [own, bare] = await Promise.all([cleo.page, bareCleo].map((page) => delayDuring(work, page)))
report(`the voice's delay beside texts and a file: ${own} ms, and ${bare} ms in a bare page`)
await Promise.all(setting.browsers.map((browser) => browser.close()))
process.exit()
