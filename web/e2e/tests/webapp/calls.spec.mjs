// Browser members in calls, through the chat's server, with everybody behind strict routers: see hosting.mjs.
import assert from 'node:assert/strict'
import { BROWSERS } from '../../fixtures/browser.mjs'
import { composer, log, say } from '../../fixtures/page.mjs'
import { allHear, chatWithServer, gather, hangUp, newCaller, press, tonesAt } from '../../fixtures/webapp/calling.mjs'
import { missingForHosting, newHosting } from '../../fixtures/webapp/hosting.mjs'
import { deliver, nextPush, turnNotificationsOn } from '../../fixtures/webapp/phones.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { button, eventually, join, look, setHidden } from '../../fixtures/webapp/visitor.mjs'

const SMALL_PICTURE = { width: 160, height: 90, frameRate: 5 }
/** For four browsers, which fill two processors. */
const CROWDED = {
  packetMs: 60, // instead of 20; Firefox ignores it
  preferences: { 'media.peerconnection.ice.trickle_grace_period': 90_000 }, // signals get slow, and Firefox would wait only 5 s for a candidate
}

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting() ?? BROWSERS.firefox.missing,
  async nodes({ program }, use) {
    const hosting = await newHosting(program)
    await use(hosting)
    hosting.close()
  },
})

/** Runs a scene, and closes its browsers. */
const scene = (play, options) => async ({ nodes, step, watch }) => {
  const browsers = []
  try {
    await play({ nodes, step, watch, browsers, picture: SMALL_PICTURE, ...options })
  } finally {
    await Promise.all(browsers.map((browser) => browser.close()))
  }
}

async function inPage(setting, node, name, tone) {
  const caller = await newCaller(setting, name, tone, node.computer)
  await caller.page.goto(node.pageAddress())
  await composer(caller.page).waitFor()
  return caller
}

async function inBrowser(setting, link, name, tone, kind) {
  const caller = await newCaller(setting, name, tone, await setting.nodes.internet.home(), kind)
  if (kind !== 'firefox') await setting.nodes.pushes.install(caller.page, `/${name}`)
  await join(caller.page, link, name)
  return caller
}

const allOnline = (callers) => Promise.all(callers.map(({ page }) => page.getByText(`${callers.length} of ${callers.length} online`).first().waitFor()))

/** Removes a member, and checks that the others in the call have cut it off after the promised time. */
async function removeFromCall(admin, removed, others) {
  const tiles = () => Promise.all(others.map(({ page }) => page.locator('.call-tile', { hasText: removed.name }).count()))
  await allHear(removed, ...others)
  assert.deepEqual(await tiles(), others.map(() => 1))
  await admin.command('member', 'remove', removed.name)
  await new Promise((resolve) => { setTimeout(resolve, 2000) })
  assert.deepEqual(await tonesAt(removed, others), [])
  assert.deepEqual(await tiles(), others.map(() => 0))
}

const seesPicture = ({ page, name }) => eventually(`${name} sees a picture`, () =>
  page.locator('.call-tile:not([data-own]) video').evaluateAll((all) => all.some((video) => video.videoWidth > 0 && video.currentTime > 0)))

test('two browsers and two installed members hear each other', { tag: '@chromium' }, scene(async (setting) => {
  const { nodes, step } = setting
  const { alice } = await chatWithServer(nodes)
  const link = await alice.command('invite', '--uses', '3')
  const dan = await nodes.startMember('dan')
  await dan.command('join', link)
  const four = await Promise.all([
    inBrowser(setting, link, 'Ben', 500), inBrowser(setting, link, 'Cleo', 800, 'firefox'), inPage(setting, alice, 'alice', 1100), inPage(setting, dan, 'dan', 1400),
  ])
  const [ben, cleo, ...installed] = four
  await allOnline(four)

  step('calls: each hears the other three, and sees a browser')
  await gather(...four)
  await allHear(...four)
  await press(cleo, 'Turn camera on')
  await Promise.all([ben, ...installed].map(seesPicture))
  await look(ben.page, 'a call of four')
  await hangUp(...four)

  step('calls: with 5 % loss')
  await nodes.internet.drop('numgen random mod 100 < 5')
  await gather(cleo, ben, ...installed)
  await allHear(...four)
  await hangUp(...four)

  step('calls: without UDP')
  await nodes.internet.drop('meta l4proto udp')
  await gather(ben, cleo)
  await allHear(ben, cleo)
  await Promise.all(installed.map((member) => press(member, 'Join the call')))
  await allHear(...four)

  // In smaller calls: with all four, a browser's node can wait seconds for a processor.
  step('calls: a browser cuts a removed member off within 2 s')
  await Promise.all(installed.map((member) => press(member, 'Hang up')))
  await removeFromCall(alice, ben, [cleo])

  step('calls: installed members cut a removed member off within 2 s')
  await Promise.all(installed.map((member) => press(member, 'Join the call')))
  await removeFromCall(alice, cleo, installed)
  await allHear(...installed)
}, CROWDED))

/** Runs in a worker. It blocks for longer than the page waits for the answer to a check. */
function blockWorker() {
  for (const end = Date.now() + 12_000; Date.now() < end;);
}

test('a call goes on with the same node after its device was overloaded', { tag: '@chromium' }, scene(async (setting) => {
  const { nodes, step } = setting
  const { alice } = await chatWithServer(nodes)
  const link = await alice.command('invite')
  const [ben, ann] = await Promise.all([inBrowser(setting, link, 'Ben', 500), inPage(setting, alice, 'alice', 1100)])
  await press(ann, 'Start a call')
  await press(ben, 'Answer')
  await allHear(ann, ben)

  step('calls: the voice stalls while the node is busy')
  const worker = ben.page.workers().at(-1)
  const blocked = worker.evaluate(blockWorker)
  await ann.page.evaluate(() => window.seen.peers.forEach((peer) => peer.getSenders().forEach((sender) => void sender.replaceTrack(null))))
  await stalls(ben)
  await blocked
  await allHear(ann, ben)
  assert.ok(ben.page.workers().includes(worker))
}))

test('Chromium and Firefox call with only port 443 open', { tag: '@chromium' }, scene(async (setting) => {
  const { nodes, step } = setting
  test.skip(Boolean(process.env.DEMES_PROXY), 'a proxy passes on no calls')
  const { alice, server } = await chatWithServer(nodes)
  const link = await alice.command('invite', '--uses', '2')
  assert.match(await server.command('node', 'doctor').catch(({ stdout }) => stdout), /Port 443 answers calls over TLS/)
  const both = await Promise.all([inBrowser(setting, link, 'Ben', 500), inBrowser(setting, link, 'Cleo', 800, 'firefox')])
  const [ben, cleo] = both
  await Promise.all(both.map(({ page }) => page.getByText('3 of 3 online').first().waitFor()))
  await nodes.internet.drop('meta l4proto udp', 'tcp sport > 443 tcp dport != 443') // nft 1.0.6 would merge two tests for inequality

  step('calls: both hear and see over TLS')
  await gather(ben, cleo)
  await allHear(ben, cleo)
  await Promise.all(both.map((caller) => press(caller, 'Turn camera on')))
  await Promise.all(both.map(seesPicture))
}))

test('a call with a browser behaves like a phone call', { tag: '@chromium' }, scene(async (setting) => {
  const { nodes, step } = setting
  const { alice, server } = await chatWithServer(nodes)
  const link = await alice.command('invite')
  const [ben, ann] = await Promise.all([inBrowser(setting, link, 'Ben', 500), inPage(setting, alice, 'alice', 1100)])
  assert.match(await server.command('node', 'doctor').catch(({ stdout }) => stdout), /Port 3478 for calls answers over UDP and TCP/)

  step('calls: a hidden browser gets a push, and a missed call leaves a line')
  await say(ben.page, 'Call me')
  await button(ben.page, 'Dismiss').click() // the warning that this browser may delete its data
  await turnNotificationsOn(ben.page)
  await say(ben.page, 'Any time')
  await log(ann.page).getByText('Any time').waitFor()
  await setHidden(ben.page, true)
  await eventually('Ben has no link', async () => (await alice.memberNamed('Ben')).online === false)
  const ring = nextPush(nodes.pushes, 'Ben')
  await press(ann, 'Start a call')
  assert.match((await deliver(ben.page, await ring())).join(), /^[^,]* \| alice is calling$/iu)
  await ann.page.getByText('Ringing…').waitFor()
  const end = nextPush(nodes.pushes, 'Ben')
  await hangUp(ann)
  assert.match((await deliver(ben.page, await end())).join(), /^[^,]* \| (alice: )?Missed call$/iu)
  await setHidden(ben.page, false)
  await log(ben.page).getByText('Missed call').waitFor()

  step('calls: it rings when the browser is opened')
  await setHidden(ben.page, true)
  await press(ann, 'Start a call')
  await setHidden(ben.page, false)
  await press(ben, 'Answer')
  await allHear(ann, ben)

  step('calls: it survives a hidden page, a change of network and a restart of the server')
  await setHidden(ben.page, true)
  await nodes.internet.move(ben.computer)
  await stalls(ann)
  await allHear(ann, ben)
  await server.kill()
  await stalls(ann)
  await nodes.startServer('box')
  await allHear(ann, ben)
  await setHidden(ben.page, false)
  await hangUpFirst(ann, ben)

  step('calls: an altered fingerprint fails')
  await ben.page.evaluate(() => { window.seen.alters = true })
  await press(ben, 'Start a call')
  await press(ann, 'Answer')
  await ben.page.getByText(/You and .?alice.? can’t hear each other/).waitFor()
  assert.ok(await ben.page.evaluate(() => window.seen.peers.length > 0))
  assert.deepEqual([await tonesAt(ben, [ann]), await tonesAt(ann, [ben])], [[], []])
  await ben.page.evaluate(() => { window.seen.alters = false })
  await allHear(ann, ben)
  await hangUpFirst(ann, ben)

  step('calls: the caller learns that the ports are blocked')
  await nodes.internet.drop('th dport 3478', 'tcp dport 443 tcp flags == syn') // the open links stay
  await press(ben, 'Start a call')
  await press(ann, 'Answer')
  await ben.page.getByText('The server’s port 3478 can’t be reached').waitFor()
  await look(ben.page, 'a blocked port')
}))

const stalls = ({ page }) => page.locator('.call-tile:not([data-own]):not([data-pair="connected"])').or(page.getByText('was cut off')).first().waitFor()

/** In a chat of two, that ends the call for both. */
async function hangUpFirst(first, other) {
  await hangUp(first)
  await button(other.page, 'Start a call').waitFor()
}
