import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { missingFrom } from '../state/room'
import { Session } from '../state/session'
import type { Action } from '../state/state'
import { Store } from '../state/store'
import { caller, FakeBrowser, FakeNode } from '../testing/calling'
import { chat, live, node as alice } from '../testing/samples'
import { FEED_RETRY_MS } from './feed'
import { CONNECT_MS, SILENT_MS } from './link'
import { REJOIN_EVERY_MS, REJOIN_FOR_MS } from './ownCall'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
  localStorage.clear()
})

const pass = (ms = 0) => vi.advanceTimersByTimeAsync(ms)
const refuse = (name: string) => () => Promise.reject(new DOMException('', name))

async function open() {
  const browser = new FakeBrowser()
  const session = new Session(new Store())
  const node = new FakeNode(session)
  session.store.dispatch({ type: 'opened', node: alice, chats: [chat(), chat({ id: 'c2' })], asOf: 0, at: 0 })
  await pass()
  const told = () => session.store.get().toasts.map(({ title, detail = '' }) => `${title}. ${detail}`).join('\n')
  return { browser, session, node, calls: session.calls, told }
}

/** Alice is in a call with Bob. */
async function inCall() {
  const all = await open()
  all.node.set({ people: [caller('bob')], message: 'dev-bob/1' })
  all.calls.join('c1')
  await pass()
  expect([all.calls.own?.phase, all.browser.sent()]).toEqual(['on', ['microphone']])
  return all
}

describe('starting a call', () => {
  it('opens one microphone after a double click', async () => {
    const { browser, node, calls } = await open()
    calls.ask('c1')
    calls.ask('c1')
    await pass()
    expect([browser.on(), node.offers.map(({ resume }) => resume)]).toEqual([['microphone'], [false]])
  })

  it('leaves no microphone on if the user hangs up while the browser asks', async () => {
    const { browser, node, calls, told } = await open()
    browser.permission = () => new Promise((allow) => setTimeout(allow, 100))
    calls.join('c1')
    calls.hangUp()
    await pass(100)
    expect([browser.tracks.length, browser.on(), node.offers, calls.own, told()]).toEqual([1, [], [], null, ''])
  })

  it('starts muted if the user mutes while the browser asks', async () => {
    const { browser, node, calls } = await open()
    browser.permission = () => new Promise((allow) => setTimeout(allow, 100))
    calls.join('c1')
    for (let presses = 0; presses < 3; presses++) calls.toggleMute()
    await pass(100)
    expect([calls.own?.phase, browser.on(), browser.sent(), node.offers[0]?.muted]).toEqual(['on', ['microphone'], [], true])
  })

  it.each([['NotAllowedError', /isn’t allowed to use the microphone/u], ['NotFoundError', /No microphone/u], ['NotReadableError', /Another program/u]])(
    'joins muted without a microphone: %s', async (name, words) => {
      const { browser, node, calls, told } = await open()
      browser.permission = refuse(name)
      calls.join('c1')
      await pass()
      expect([calls.own?.phase, calls.own?.muted, node.own()?.muted]).toEqual(['on', true, true])
      expect(told()).toMatch(words)
    })

  it('joins muted, and opens the microphone only to unmute', async () => {
    const { browser, node, calls } = await open()
    calls.join('c1', 'muted')
    await pass()
    expect([calls.own?.phase, browser.tracks, node.offers[0]?.muted]).toEqual(['on', [], true])
    calls.toggleMute()
    await pass()
    expect([browser.sent(), node.own()?.muted]).toEqual([['microphone'], false])
  })

  it('joins with video, also after asking, and the next call has none', async () => {
    const { browser, node, calls } = await inCall()
    calls.ask('c2', 'video')
    calls.joinWanted()
    await pass()
    expect([browser.sent(), node.own('c2')?.picture]).toEqual([['microphone', 'camera'], 'camera'])
    calls.join('c1')
    await pass()
    expect(browser.on()).toEqual(['microphone'])
  })

  it('opens no camera if the user hangs up while the browser asks for the microphone', async () => {
    const { browser, calls } = await open()
    browser.permission = () => new Promise((allow) => setTimeout(allow, 100))
    calls.join('c1', 'video')
    calls.hangUp()
    await pass(300)
    expect(browser.tracks.map(({ device, live }) => [device, live])).toEqual([['microphone', false]])
  })

  it.each([true, false])('takes a call over from another tab as it is there: muted %s', async (muted) => {
    const { browser, node, calls } = await open()
    node.join('c1', { offer: '', muted, picture: 'camera' })
    calls.answer('c1')
    await pass()
    expect([node.view().session, node.offers[1]?.muted, browser.on()]).toEqual(['own 2', muted, muted ? [] : ['microphone']])
  })

  it('joins no call that has replaced the chosen one while the browser asked', async () => {
    const { browser, node, calls } = await open()
    browser.permission = () => new Promise((allow) => setTimeout(allow, 100))
    node.set({ people: [caller('bob')], message: 'dev-bob/1' })
    calls.join('c1')
    node.set({ message: 'dev-bob/2' })
    await pass(100)
    expect([node.own(), calls.own, browser.on()]).toEqual([undefined, null, []])
  })

  it('says that the browser has no WebRTC', async () => {
    const { browser, calls, told } = await open()
    vi.stubGlobal('RTCPeerConnection', undefined)
    calls.join('c1')
    expect([browser.tracks, calls.own]).toEqual([[], null])
    expect(told()).toMatch(/can’t make calls/u)
  })

  it.each([['localhost', /firewall/u], ['demes.example', /--call-port/u]])('gives up a connection that never comes up, on %s', async (hostname, words) => {
    const { browser, node, calls, told } = await open()
    vi.stubGlobal('location', { hostname })
    browser.connects = false
    calls.join('c1')
    await pass(CONNECT_MS)
    expect([browser.on(), node.own(), calls.own]).toEqual([[], undefined, null])
    expect(told()).toMatch(words)
  })

  it('starts no new call if the one to join has just ended', async () => {
    const { node, calls, told } = await open()
    node.set({ people: [caller('bob')] })
    calls.join('c1')
    node.set({ people: [] })
    await pass()
    expect([node.own(), calls.own, told()]).toEqual([undefined, null, 'There is no call. '])
  })

  it('is in one call at a time, and asks first', async () => {
    const { browser, node, calls } = await inCall()
    calls.ask('c2')
    expect([calls.wanted, calls.own?.chat]).toEqual(['c2', 'c1'])
    calls.join('c2')
    await pass()
    expect([node.own('c1'), node.own('c2')?.name, browser.on()]).toEqual([undefined, 'alice', ['microphone']])
  })
})

describe('in a call', () => {
  it('has one feed for each joining of the others, and opens a broken one again', async () => {
    const { browser, node } = await inCall()
    const [first] = browser.open('recvonly')
    node.set({ people: [...node.view().people.slice(1), caller('bob', { session: 'again' }), caller('carol')] })
    await pass()
    expect([first?.connectionState, browser.open('recvonly').length]).toEqual(['closed', 2])
    browser.open('recvonly')[0]?.become('failed')
    await pass(FEED_RETRY_MS + 1)
    expect(browser.open('recvonly')).toHaveLength(2)
  })

  it('mutes in the browser and in the node, and shows it when the node has muted', async () => {
    const { browser, node, calls } = await inCall()
    calls.toggleMute()
    expect(browser.sent()).toEqual([])
    await pass()
    expect(node.own()?.muted).toBe(true)
    calls.toggleMute()
    await pass()
    expect([browser.sent(), node.own()?.muted]).toEqual([['microphone'], false])
    node.set({ people: [caller('alice', { session: node.view().session, muted: true })] })
    expect(calls.own?.muted).toBe(true)
  })

  it('shows one picture at a time, and after sharing what it showed before', async () => {
    const { browser, node, calls } = await inCall()
    calls.togglePicture('camera')
    await pass()
    expect([browser.sent(), node.own()?.picture]).toEqual([['microphone', 'camera'], 'camera'])
    calls.togglePicture('screen')
    await pass()
    expect([browser.on(), node.own()?.picture, browser.tracks.at(-1)?.contentHint]).toEqual([['microphone', 'screen'], 'screen', 'detail'])
    browser.tracks.at(-1)?.end()
    await pass()
    expect([browser.sent(), node.own()?.picture]).toEqual([['microphone', 'camera'], 'camera'])
    calls.togglePicture('camera')
    calls.togglePicture('screen')
    await pass()
    calls.togglePicture('screen')
    await pass()
    expect([browser.on(), calls.own?.picture, node.own()?.picture]).toEqual([['microphone'], 'none', undefined])
  })

  it('goes on when the camera is refused, and says nothing when no screen is chosen', async () => {
    const { browser, calls, told } = await inCall()
    browser.permission = refuse('NotAllowedError')
    calls.togglePicture('screen')
    await pass()
    expect(told()).toBe('')
    calls.togglePicture('camera')
    await pass()
    expect([calls.own?.picture, browser.sent()]).toEqual(['none', ['microphone']])
    expect(told()).toMatch(/isn’t allowed to use the camera/u)
  })

  it('remembers the chosen devices, and uses the default while they are unplugged', async () => {
    const { browser, calls } = await inCall()
    for (const { kind, deviceId = '' } of browser.devices) calls.choose(kind as MediaDeviceKind, deviceId)
    calls.hangUp()
    await pass()
    calls.join('c1')
    calls.togglePicture('camera')
    await pass()
    expect([browser.sent(), browser.sounds.at(-1)?.sinkId]).toEqual([['headset', 'webcam'], 'speaker'])
    for (const id of ['headset', 'webcam', 'speaker']) browser.unplug(id)
    await pass()
    expect([browser.sent(), browser.sounds.at(-1)?.sinkId]).toEqual([['microphone', 'camera'], ''])
  })

  it('stays muted with another microphone, and goes on muted without any', async () => {
    const { browser, calls, told } = await inCall()
    calls.toggleMute()
    calls.choose('audioinput', 'headset')
    await pass()
    expect([browser.on(), browser.sent()]).toEqual([['headset'], []])
    calls.toggleMute()
    browser.permission = refuse('NotFoundError')
    browser.unplug('headset')
    await pass()
    expect([calls.own?.phase, calls.own?.muted]).toEqual(['on', true])
    expect(told()).toMatch(/No microphone/u)
  })

  it('does not fetch the chat again when somebody speaks', () => expect(missingFrom({ type: 'call', chat: 'c1', run: 'r', seq: 1 })).toBeNull())
})

describe('a broken connection', () => {
  it('is made again with mute and picture when the node is back and has found the call', async () => {
    const { browser, node, calls, told } = await inCall()
    calls.toggleMute()
    calls.togglePicture('camera')
    await pass()
    node.kill()
    browser.open('sendonly')[0]?.become('disconnected')
    await pass(SILENT_MS + 3 * REJOIN_EVERY_MS)
    node.start()
    await pass(3 * REJOIN_EVERY_MS)
    expect(calls.own?.phase).toBe('reconnecting')
    node.set({ people: [caller('bob')], message: 'dev-bob/1' })
    await pass(REJOIN_EVERY_MS)
    expect(node.offers.at(-1)).toMatchObject({ resume: true, message: 'dev-bob/1', muted: true, picture: 'camera' })
    expect([calls.own?.phase, browser.sent(), browser.open('recvonly').length, told()]).toEqual(['on', ['camera'], 1, ''])
  })

  it('is not made again to a new call, which rings', async () => {
    const { browser, node, calls, told } = await inCall()
    calls.togglePicture('camera')
    await pass()
    node.kill()
    browser.open('sendonly')[0]?.become('failed')
    await pass(3 * REJOIN_EVERY_MS)
    node.start()
    node.set({ people: [caller('bob')], message: 'dev-bob/2', ringing: true })
    await pass(3 * REJOIN_EVERY_MS)
    expect([node.own(), calls.own, browser.on(), calls.ringing()?.message]).toEqual([undefined, null, [], 'dev-bob/2'])
    expect(told()).toMatch(/cut off/u)
  })

  it('is made again when the node has lost it', async () => {
    const { browser, node } = await inCall()
    node.drop()
    await pass(REJOIN_EVERY_MS)
    expect([node.own()?.session, browser.sent()]).toEqual(['own 2', ['microphone']])
  })

  it('ends the call if the node stays away', async () => {
    const { browser, node, calls, told } = await inCall()
    node.kill()
    browser.open('sendonly')[0]?.become('failed')
    await pass(REJOIN_FOR_MS + REJOIN_EVERY_MS)
    expect([calls.own, browser.on()]).toEqual([null, []])
    expect(told()).toMatch(/cut off/u)
  })
})

describe('the end', () => {
  const ends: [string, Action | Event][] = [
    ['the profile is locked', { type: 'passphrase' }],
    ['the browser is signed out', { type: 'locked', problem: null }],
    ['the chat is deleted', live({ type: 'deleted' })],
    ['the user is removed', { type: 'chat', chat: chat({ phase: 'removed' }), asOf: 0, at: 0 }],
    ['the tab closes', new Event('pagehide')],
  ]
  it.each(ends)('releases everything when %s', async (_, end) => {
    const { browser, session, node, calls } = await inCall()
    calls.togglePicture('camera')
    await pass()
    if (end instanceof Event) dispatchEvent(end)
    else session.store.dispatch(end)
    await pass(100)
    expect([calls.own, browser.on(), node.own()]).toEqual([null, [], undefined])
    expect(browser.peers.map(({ connectionState }) => connectionState)).toEqual(['closed', 'closed'])
  })

  it('has the browser ask before it leaves the page', async () => {
    const asks = () => !dispatchEvent(new Event('beforeunload', { cancelable: true }))
    dispatchEvent(new Event('pagehide')) // ends the calls of other tests
    const { calls } = await inCall()
    expect(asks()).toBe(true)
    calls.hangUp()
    expect(asks()).toBe(false)
  })

  it.each([
    ['hung_up', {}, 'Call ended. The other person hung up.'],
    ['hung_up', { cut_off: true }, 'The call was cut off. The connection broke and didn’t come back in time.'],
    ['no_answer', {}, 'Call ended. Nobody answered.'],
    ['no_answer', { unreachable: true }, 'Call ended. The other person can’t be reached. They may be offline.'],
  ] as const)('says why the node has ended it, and does not rejoin: %s %j', async (ended, more, words) => {
    const { browser, node, told } = await inCall()
    node.drop('c1', ended, more)
    await pass(REJOIN_EVERY_MS)
    expect([told(), browser.on(), node.offers.length]).toEqual([words, [], 1])
  })

  it('leaves the call to a tab that has taken it over', async () => {
    const { browser, node, calls, told } = await inCall()
    const other = node.join('c1', { offer: '' })
    await pass(REJOIN_EVERY_MS)
    expect([calls.own, browser.on(), node.view().session]).toEqual([null, [], other])
    expect(told()).toMatch(/another tab/u)
  })
})
