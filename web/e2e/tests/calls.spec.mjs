// Three people call each other. What counts is what their browsers decode, also after the forwarder is killed. Then two of them ring.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { NO_SCRIPT_OPTIMIZER } from '../fixtures/browser.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, log } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const NAMES = ['alice', 'bob', 'carol']
/** Both browsers' fake microphones give more than this within a second, and silence never does. */
const AUDIBLE = 0.001
const FRAMES = 3
const DIAGNOSTIC_FIELDS = [
  'name', 'forwarder', 'people', 'session', 'picture', 'paused', 'poor', 'peers', 'state', 'streams',
  'packetsSent', 'framesEncoded', 'packetsReceived', 'packetsLost', 'framesDecoded', 'pliCount',
]

/** Runs in each page. It keeps the connections and tracks for the test, and makes the fake devices cheap. */
function observe() {
  if (!isSecureContext) return // the blank page before
  const seen = (window.seen = { peers: [], tracks: [], refuses: false })
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration) {
      super(configuration)
      seen.peers.push(this)
    }
  }
  const { fetch } = window
  window.fetch = (url, request) => {
    if (String(url).endsWith('/call/feeds')) {
      const { session, offer } = JSON.parse(request.body)
      const [name] = /a=ice-ufrag:\S+/.exec(offer)
      Object.assign(seen.peers.find((peer) => peer.signalingState !== 'closed' && peer.localDescription?.sdp.includes(name)) ?? {}, { session })
    }
    return fetch(url, request)
  }
  const small = { width: 160, height: 90, frameRate: 5 }
  const raw = { echoCancellation: false, noiseSuppression: false, autoGainControl: false } // these take a steady tone for noise
  for (const method of ['getUserMedia', 'getDisplayMedia']) {
    const ask = MediaDevices.prototype[method]
    MediaDevices.prototype[method] = async function ({ audio, video }) {
      if (seen.refuses) throw new DOMException('Permission denied', 'NotAllowedError')
      const stream = await ask.call(this, { audio: audio && raw, video: video && small })
      seen.tracks.push(...stream.getTracks())
      return stream
    }
  }
}

/** Returns how much sound and how many frames a page has decoded of somebody. */
async function decoded({ page }, from, chat) {
  const { session } = await from.call('GET', `/chats/${chat}/call`)
  return page.evaluate(async (wanted) => {
    const peer = window.seen.peers.findLast((each) => each.session === wanted && each.connectionState === 'connected')
    const streams = [...((await peer?.getStats())?.values() ?? [])].filter(({ type }) => type === 'inbound-rtp')
    const sum = (field) => streams.reduce((all, stream) => all + (stream[field] ?? 0), 0)
    return { energy: sum('totalAudioEnergy'), frames: sum('framesDecoded') }
  }, session)
}

/** Returns the counters of a page's RTP streams and its node's view of the call, which show where a stream stops. */
async function diagnose({ page, name, call }, chat) {
  const { forwarder, people } = await call('GET', `/chats/${chat}/call`)
  const peers = await page.evaluate(() => Promise.all(window.seen.peers.filter((peer) => peer.signalingState !== 'closed').map(async (peer) => ({
    session: peer.session,
    state: peer.connectionState,
    streams: [...(await peer.getStats()).values()].filter(({ type }) => type === 'inbound-rtp' || type === 'outbound-rtp'),
  }))))
  return JSON.stringify({ name, forwarder, people, peers }, DIAGNOSTIC_FIELDS)
}

/** Waits until a page decodes more of somebody than so far. */
async function gets(what, enough, to, from, chat) {
  let least = Infinity // a new connection counts from zero
  await until(`${to.name} decodes ${what} of ${from.name}`, async () => {
    const now = (await decoded(to, from, chat))[what]
    least = Math.min(least, now)
    return now >= least + enough
  }).catch(async (error) => {
    error.message += ` ${await diagnose(to, chat)} ${await diagnose(from, chat)}`
    throw error
  })
}

const tile = (at, of) => at.page.locator(`.call-tile[data-device="${of.device}"]`)
const button = ({ page }, name) => page.getByRole('button', { name, exact: true })
/** Looks for a notice before its cause, because it shows only for a moment. */
const told = ({ page }, words, cause) => Promise.all([page.getByText(words).waitFor(), cause()])
const hears = (to, from, chat) => gets('energy', AUDIBLE, to, from, chat)

async function sees(to, from, chat) {
  await gets('frames', FRAMES, to, from, chat)
  await until(`${to.name} shows the picture of ${from.name}`, () => tile(to, from).locator('video').evaluate((video) => video.videoWidth > 0 && !video.paused))
}

const eachPair = (people, check, chat) => Promise.all(people.flatMap((to) => people.filter((from) => from !== to).map((from) => check(to, from, chat))))
const released = ({ page, name }) => until(`the devices of ${name} are off`, () => page.evaluate(() => window.seen.tracks.every(({ readyState }) => readyState === 'ended')))

async function inGroup({ people, chat, check, step, kind }) {
  const [alice, bob, carol] = people
  // On a machine without a default route, Firefox gives addresses only to a page that captures something.
  const capture = await alice.page.evaluateHandle(() => navigator.mediaDevices.getUserMedia({ audio: true }))
  await alice.page.evaluate(() => { window.seen.refuses = true })
  await told(alice, 'DeMes isn’t allowed to use the microphone', () => button(alice, 'Start a call').click())
  await button(bob, 'Join the call').click()
  await tile(bob, alice).getByRole('img', { name: 'microphone off' }).waitFor()
  await hears(alice, bob, chat)
  await alice.page.evaluate(() => { window.seen.refuses = false })
  await button(alice, 'Unmute').click()
  await hears(bob, alice, chat)
  await capture.evaluate((stream) => stream.getTracks().forEach((track) => track.stop()))
  step('without a microphone, one can listen')

  await carol.page.getByRole('region', { name: 'Ongoing call' }).getByText(/ are in a call/).waitFor()
  await check(carol, 'join')
  await log(carol.page).getByRole('button', { name: 'Join', exact: true }).click() // in Firefox, Enter presses buttons only in the active window
  await eachPair(people, hears, chat)
  await tile(alice, bob).and(alice.page.locator('[data-speaking]')).waitFor()
  step('all three hear each other')

  await bob.page.keyboard.press('Alt+Shift+KeyU')
  await tile(alice, bob).getByRole('img', { name: 'microphone off' }).waitFor()
  await until('bob is silent while carol is heard', async () => {
    const before = await decoded(alice, bob, chat)
    await hears(alice, carol, chat)
    await hears(alice, carol, chat)
    return (await decoded(alice, bob, chat)).energy - before.energy < AUDIBLE / 10
  })
  await chatIn(bob.page, 'Other').click()
  await bob.page.getByRole('region', { name: 'Your call' }).getByRole('button', { name: 'Unmute' }).click()
  await eachPair([alice, bob], hears, chat)
  await check(bob, 'other-chat')
  step('mute is silent, and the call goes on in another chat')

  const muteButtonBoxes = () => Promise.all([bob, carol].map((each) => button(each, 'Mute').boundingBox()))
  const beforeVideo = await muteButtonBoxes()
  await button(alice, 'Turn camera on').click()
  await Promise.all([bob, carol].map((each) => sees(each, alice, chat)))
  assert.deepEqual(await muteButtonBoxes(), beforeVideo)
  await bob.page.getByRole('button', { name: /^Go to the call/ }).click()
  step('the buttons stay in place when a video appears, in the call’s chat and in another')

  await Promise.all([bob, carol].map((each) => button(each, 'Turn camera on').click()))
  await eachPair(people, sees, chat)
  if (kind === 'chromium') {
    await button(carol, 'Share your screen').click()
    await tile(alice, carol).and(alice.page.locator('[data-large]')).waitFor()
    await sees(alice, carol, chat)
  }
  await tile(alice, bob).getByRole('button', { name: /^Enlarge/ }).click()
  await tile(alice, bob).and(alice.page.locator('[data-large]')).waitFor()
  await check(alice, 'pictures')
  await chatIn(bob.page, 'Other').click()
  await bob.page.getByRole('region', { name: 'Your call' }).waitFor()
  await sees(bob, alice, chat)
  await bob.page.getByRole('button', { name: /^Go to the call/ }).click()
  step('all three see each other')
}

/** Returns the two who are left. */
async function withoutForwarder({ people, chat, nodes, step }) {
  let forwarder
  await until('all have the same forwarder', async () => {
    const views = await Promise.all(people.map((each) => each.call('GET', `/chats/${chat}/call`)))
    forwarder = people.find(({ device }) => views.every((view) => view.forwarder?.device === device))
    return forwarder !== undefined
  })
  await told(forwarder, 'Reconnecting…', () => nodes.kill(forwarder.name))
  await forwarder.page.close()
  const two = people.filter((each) => each !== forwarder)
  await tile(two[0], forwarder).waitFor({ state: 'detached' }) // by now, nothing that it has sent is left to play
  await Promise.all([eachPair(two, hears, chat), eachPair(two, sees, chat)])
  await until('the own tile is much smaller than the partner’s', () => two[0].page.locator('.call-tiles > .call-tile')
    .evaluateAll((tiles) => tiles.length === 2 && tiles[0].clientWidth > 2 * tiles[1].clientWidth))
  await Promise.all(two.map((each) => button(each, 'Hang up').click()))
  await Promise.all(two.map(released))
  await log(two[0].page).getByText(/^Call ended/).waitFor()
  step('the two others go on without the forwarder')
  return two
}

async function ringing([caller, called], chat, { check, step }) {
  await chatIn(caller.page, new RegExp(`^${called.name}`)).click()
  const ring = async (start = 'Start a call', words = `${caller.name} is calling`) => {
    await caller.page.getByRole('heading', { level: 1, name: called.name }).waitFor()
    await button(caller, start).click()
    await called.page.getByText(words).waitFor()
    await caller.page.getByText('Ringing…').waitFor()
  }
  await ring('Start a video call', `Video call from ${caller.name}`)
  await check(called, 'ringing')
  await told(caller, 'Your call was declined.', () => called.page.keyboard.press('Alt+Shift+KeyH'))
  await log(caller.page).getByText('Declined call').waitFor()
  await released(caller)

  await ring()
  await button(caller, 'Hang up').click()
  await button(called, 'Answer').waitFor({ state: 'detached' })
  await log(caller.page).getByText('Call, no answer').waitFor()
  await chatIn(called.page, /Missed call/).waitFor()

  await ring()
  await called.page.keyboard.press('Alt+Shift+KeyC')
  await eachPair([caller, called], hears, chat)
  await log(called.page).getByText('Missed call').waitFor()
  await told(caller, 'The other person hung up.', () => button(called, 'Hang up').click())
  await released(caller)
  step('a chat of two rings, and is declined, missed and answered')
}

async function chatOfTwo(one, other) {
  const { id } = await one.call('POST', '/chats', { title: '', with: [other.account] })
  await until(`${other.name} is in the chat of two`, async () => (await other.call('GET', '/chats')).chats.some((chat) => chat.id === id))
  await other.call('POST', `/chats/${id}/messages`, { text: 'Call me' })
  return id
}

test.use({
  lobby: false,
  // On a machine that has only its loopback interface, browsers must be told to use it.
  flags: [NO_SCRIPT_OPTIMIZER, '--allow-loopback-in-peer-connection', '--use-fake-device-for-media-stream=fps=5'],
  preferences: {
    'media.peerconnection.ice.loopback': true,
    'media.navigator.permission.fake': true, // a fake microphone then counts as one, and only with one does a page get all addresses
    'media.navigator.video.default_fps': 5,
  },
})

test('calls', { tag: ['@chromium', '@firefox'] }, async ({ browser, kind, nodes, watch, step }) => {
  const people = await Promise.all(NAMES.map(async (name) => {
    const node = member(nodes.urls[name])
    const { device, account } = await node.call('GET', '/node')
    return Object.assign(node, { name, device, account, page: await (await browser.newContext({ viewport: { width: 900, height: 640 } })).newPage() })
  }))
  const [alice, ...guests] = people
  const { id: chat } = await alice.call('POST', '/chats', { title: 'Duck pond' })
  await guests[0].call('POST', '/chats', { title: 'Other' })
  for (const guest of guests) {
    await guest.call('POST', '/joins', { link: (await alice.call('POST', `/chats/${chat}/invites`, {})).link })
    await until(`${guest.name} is in`, async () => (await guest.call('GET', '/chats')).chats.some(({ id }) => id === chat))
  }
  await Promise.all(people.map(async ({ page, name }) => {
    page.setDefaultTimeout(60_000)
    watch(page, name)
    await page.addInitScript(observe)
    await page.goto(`${nodes.urls[name]}&chat=${chat}`)
  }))
  const check = async ({ page }, name) => kind === 'chromium' && assert.deepEqual(await axe(page, name), [])
  const scene = { people, chat, nodes, kind, check, step }
  await inGroup(scene)
  const two = await withoutForwarder(scene)
  await ringing(two, await chatOfTwo(...two), scene)
})
