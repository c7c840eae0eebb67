import { act, cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import type { Chat, Message } from '../api/types'
import { App } from '../shell/App'
import { notificationIn } from '../notifications/notify'
import { rightsFor } from '../state/rights'
import { caller, FakeBrowser, FakeNode } from '../testing/calling'
import { draw } from '../testing/draw'
import { listen } from '../testing/sound'
import { after, chat, loaded, member, node as alice, settled } from '../testing/samples'
import { preloadParts } from '../ui/later'
import { setLanguage } from '../words/words'
import { mouseClick } from '../testing/press'
import { guardDoubleTaps } from '../ui/doubleTap'
import { callText } from './lineText'
import { JOINED, LEFT, RING_BACK, WAITING } from './tones'

vi.mock('../installed/usePush', () => ({ usePush: () => undefined }))

beforeAll(preloadParts)
afterEach(() => {
  cleanup()
  setLanguage('en')
  vi.unstubAllGlobals()
  vi.useRealTimers()
})

const button = (name: string) => screen.queryByRole('button', { name })
const click = async (name: string) => fireEvent.click(await screen.findByRole('button', { name }))
const press = (code: string) => fireEvent.keyDown(document.body, { code, key: code.slice(-1), altKey: true, shiftKey: true })
const line = (more: Partial<Message> = {}): Message => ({ ...settled('bob', 1, 1), text: 'Call', call: {}, ...more })

async function show(first: Partial<Chat> = {}, ...messages: Message[]) {
  const browser = new FakeBrowser()
  const { session, draw: redraw } = draw(null)
  const node = new FakeNode(session)
  session.store.dispatch({ type: 'opened', node: alice, chats: [chat(first), chat({ id: 'c2', title: 'Other' })], asOf: 0, at: 0 })
  session.store.dispatch(loaded(...messages))
  session.select('c1')
  await act(async () => redraw(<App />))
  return { browser, session, node, set: (...change: Parameters<FakeNode['set']>) => act(() => void node.set(...change)) }
}

it.each<[string, Partial<Chat>]>([
  ['notes', { notes: true }], ['a blocked chat', { blocked: true }], ['a chat that the user has left', { phase: 'left' }],
  ['a keeper', { members: [member('alice', { keeper: true }), member('bob')] }],
])('offers no call in %s', async (_, first) => {
  const { session } = await show(first)
  press('KeyC')
  expect([button('Start a call'), session.calls.own]).toEqual([null, null])
})

it('names who has only a browser before a call starts, and calls the others on request', async () => {
  const { session } = await show({ members: [member('alice'), member('bob'), member('cy', { browser: true })] })
  await click('Start a call')
  expect([screen.getByRole('dialog').textContent, session.calls.own]).toEqual([expect.stringMatching(/cy.? can’t take part.*need the chat’s own server/u), null])
  await click('Call the others')
  expect(session.calls.own?.chat).toBe('c1')
})

const callServer = member('box', {
  keeper: true, server: { keeper: 'dev-box', origin: 'https://chat.example.org', serves_app: true, in_use: true, call_port: 3478 },
})

it.each([undefined, 'older'] as const)('calls a browser without a warning if the chat has a server for that (release: %s)', async (release) => {
  const { session } = await show({ members: [member('alice'), member('cy', { browser: true, ...release && { release } }), callServer] })
  await click('Start a call')
  expect(session.calls.own?.chat).toBe('c1')
})

it('starts no call that nobody could take part in', async () => {
  const { session } = await show({ members: [member('alice'), member('cy', { browser: true })] })
  press('KeyC')
  expect([screen.getByRole('dialog').textContent, session.calls.own]).toEqual([expect.not.stringContaining('Call the others'), null])
})

it('lets a member join but not start where only admins post', async () => {
  const { set } = await show({ members: [member('alice'), member('bob')], settings: { ...chat().settings, admins_post: true } })
  expect(button('Start a call')).toBeNull()
  set({ people: [caller('bob')] })
  expect(button('Join the call')).not.toBeNull()
  expect(screen.getByRole('region', { name: 'Ongoing call' }).textContent).toContain('bob is in a call')
  expect(within(screen.getByRole('navigation')).getByRole('button', { name: /Hike.*Ongoing call/u })).toBeTruthy()
})

it('takes a double click on Join or Hang up for one click, though the other appears under the pointer', async ({ onTestFinished }) => {
  const guard = new AbortController()
  guardDoubleTaps(guard.signal)
  onTestFinished(() => guard.abort())
  const { session, set, node } = await show()
  const press = async (name: string, detail = 1) => mouseClick(await screen.findByRole('button', { name }), detail)
  set({ people: [caller('bob')] })
  await press('Join')
  await waitFor(() => expect(node.own('c1')).toBeDefined())
  await press('Hang up', 2)
  expect(session.calls.own).not.toBeNull()
  await press('Hang up')
  await press('Join with video', 2)
  expect(session.calls.own).toBeNull()
})

it('shows who speaks, is muted or has trouble, and who forwards', async () => {
  const { node, set } = await show()
  await click('Start a call')
  await screen.findByText('Waiting for others to join')
  set({ forwarder: caller('bob'), people: [...node.view().people, caller('bob', { speaking: true }), caller('carol', { muted: true, poor: true, picture: 'camera', paused: true })] })
  const [bob, carol] = ['bob', 'carol'].map((name) => within(document.querySelector(`[data-device="dev-${name}"]`) as HTMLElement))
  expect([bob?.getByRole('img').title, carol?.getByRole('img').title]).toEqual(['speaking', 'microphone off'])
  expect([carol?.getByText('Poor connection'), carol?.getByText('Picture paused'), screen.getByText('through bob')]).not.toContain(undefined)
})

it('goes on in another chat and in another language, with its controls', async () => {
  const { browser, session } = await show()
  press('KeyC')
  await screen.findByText('Waiting for others to join')
  act(() => session.select('c2'))
  await click('Mute')
  act(() => setLanguage('de'))
  await click('Mikrofon einschalten')
  expect([browser.sent(), browser.peers.length]).toEqual([['microphone'], 1])
  press('KeyH')
  expect(browser.on()).toEqual([])
})

it('offers only the voice in the Android app', async () => {
  const android = await import('../android/port')
  const inApp = vi.spyOn(android, 'inApp').mockReturnValue(true)
  await show()
  await click('Start a call')
  expect([button('Mute') === null, button('Turn camera on'), button('Share your screen')]).toEqual([false, null, null])
  inApp.mockRestore()
})

it('rings as a video call if the caller’s camera is on', async () => {
  const { set } = await show()
  set({ people: [{ ...caller('bob'), picture: 'camera' }], ringing: true }, 'c2')
  expect(screen.getByRole('region', { name: 'Incoming call' }).textContent).toContain('Video call from bob')
})

it('rings in another chat without taking the focus, and is declined or answered by keys', async () => {
  const { session, node, set } = await show()
  const field = screen.getByRole('textbox', { name: 'Message' })
  field.focus()
  set({ people: [caller('bob')], ringing: true }, 'c2')
  expect(within(screen.getByRole('region', { name: 'Incoming call' })).getByRole('alert').textContent).toContain('bob is calling')
  expect(document.title).toContain('bob is calling')
  fireEvent.keyDown(field, { key: 'Enter' })
  expect([document.activeElement, session.calls.own]).toEqual([field, null])
  press('KeyH')
  await waitFor(() => expect(node.declined).toEqual(['c2']))
  press('KeyC')
  await waitFor(() => expect(node.own('c2')).toBeDefined())
  expect([session.store.get().selected, button('Answer')]).toEqual(['c2', null])
})

it.each([[true, 'all', 1], [false, 'all', 0], [true, 'none', 0]] as const)('with sound %s and notifications of %s, plays %d tones', async (sound, notify, tones) => {
  const { played } = listen()
  const { session, set } = await show({ desk: { unread: 0, read_position: 0, notify } })
  session.api.notifications = async () => ({ sound, show: 'text' })
  set({ people: [caller('bob')], ringing: true })
  await act(async () => undefined)
  expect([played.length, button('Answer') === null]).toEqual([tones, false])
})

it('has tones for who joins, who leaves, and a call that waits', async () => {
  const { played } = listen()
  const { node, set } = await show()
  await click('Start a call')
  await screen.findByText('Waiting for others to join')
  const alone = node.view().people
  set({ people: [...alone, caller('bob')] })
  set({ people: [...alone, caller('bob', { speaking: true })] })
  set({ people: alone })
  await act(async () => undefined)
  set({ people: [caller('carol')], ringing: true }, 'c2')
  await waitFor(() => expect(played).toEqual([JOINED, LEFT, WAITING].map(({ lastsS }) => lastsS)))
})

it('rings back only once the other is reached, and counts from the answer', async () => {
  const { played } = listen()
  const { node, set } = await show()
  set({ waiting: true, unreachable: true })
  await click('Start a call')
  await screen.findByText('Not reachable yet. Still trying…')
  await act(async () => undefined)
  expect(played).toEqual([])
  set({ unreachable: false })
  await screen.findByText('Ringing…')
  await waitFor(() => expect(played).toEqual([RING_BACK.lastsS]))
  const ago = (minutes: number) => new Date(Date.now() - minutes * 60_000 - 1_000).toISOString()
  set({ waiting: false, people: [...node.view().people, caller('bob')], began_at: ago(9), answered_at: ago(2) })
  expect(screen.getByRole('timer').textContent).toMatch(/^2:/u)
})

it.each([['Answer muted', []], ['Answer with video', ['microphone', 'camera']]])('offers: %s', async (name, devices) => {
  const { browser, node, set } = await show()
  set({ people: [caller('bob')], ringing: true })
  await click(name)
  await waitFor(() => expect([node.own()?.name, browser.on()]).toEqual(['alice', devices]))
})

it('enlarges the newest screen, or any tile that is clicked, and keeps it in sight in another chat', async () => {
  const { node, session, set } = await show()
  await click('Start a call')
  await screen.findByText('Waiting for others to join')
  const large = () => document.querySelector<HTMLElement>('[data-large]')?.dataset.device
  const [alone, bob] = [node.view().people, caller('bob', { picture: 'screen' })]
  set({ people: [...alone, bob, caller('carol')] })
  expect(large()).toBe('dev-bob')
  set({ people: [...alone, bob, caller('carol', { picture: 'screen' })] })
  expect(large()).toBe('dev-carol')
  fireEvent.click(screen.getByRole('button', { name: /^Enlarge .?bob/u }))
  expect(large()).toBe('dev-bob')
  await click('Show everybody at the same size')
  expect(large()).toBeUndefined()
  act(() => session.select('c2'))
  await waitFor(() => expect(screen.getByRole('region', { name: 'Your call' }).querySelectorAll('video')).toHaveLength(2))
})

it('lets a second tab take the call over', async () => {
  const { node, browser } = await show()
  act(() => void node.join('c1', { offer: '' }))
  fireEvent.click(await screen.findByRole('button', { name: 'Continue here' }, { timeout: 20_000 }))
  await waitFor(() => expect([node.view().session, browser.sent()]).toEqual(['own 2', ['microphone']]))
})

it('names a call in its line, its label, a quote and the list, and renders no message when somebody speaks', async () => {
  let looks = 0
  const counted = Object.defineProperty(settled('bob', 2, 2), 'edited_at', { get: () => void looks++ })
  const { set } = await show({}, { ...settled('carol', 1, 1), reply_to: 'dev-bob/3' }, counted, line({ id: 'dev-bob/3', position: 3 }))
  const texts = () => ['.call-line > span', '.quote-text', '.list-preview > :last-child'].map((part) => document.querySelector(part)?.textContent)
  set({ people: [caller('bob')], message: 'dev-bob/3' })
  expect(texts()).toEqual(Array(3).fill('Ongoing call'))
  expect(within(screen.getByRole('article', { name: /Ongoing call/u })).getByRole('button', { name: 'Join' })).toBeTruthy()
  looks = 0
  set({ people: [caller('bob', { speaking: true })] })
  expect(looks).toBe(0)
  set({ people: [], message: undefined })
  expect(texts()).toEqual(Array(3).fill('Missed call'))
})

it('calls a new line missed only when it has ended, or can ring no longer', async () => {
  const fresh = (id: number, more: Partial<Message> = {}) => line({ id: `dev-bob/${id}`, position: id, sent_at: new Date().toISOString(), ...more })
  const texts = () => [...document.querySelectorAll('.call-line > span, .list-preview > :last-child')].map((part) => part.textContent)
  vi.useFakeTimers({ shouldAdvanceTime: true })
  await show({}, fresh(1, { call: { ended: true } }), fresh(2))
  expect(texts()).toEqual(expect.arrayContaining(['Call', 'Missed call']))
  expect(texts().filter((text) => text === 'Missed call')).toHaveLength(1)
  await act(() => vi.advanceTimersByTimeAsync(46_000))
  expect(texts().filter((text) => text === 'Missed call')).toHaveLength(3)
})

it('names no call missed that went on as another', () => {
  const lines = [{ call: { merged: true } }, { mine: true, call: { merged: true, joined: true } }, { call: { merged: true, answered: true, length_ms: 83_000 } }]
  expect(lines.map((more) => callText(line(more), false))).toEqual(['Called at the same time', 'Called at the same time', 'Call ended (1:23)'])
})

it('tells the ends of a call apart', () => {
  const lines = [{ mine: true }, { call: { declined: true } }, { call: { answered: true, length_ms: 9 } }, { call: { answered: true, joined: true, length_ms: 83_000 } }, { call: { answered: true, joined: true } }]
  expect(lines.map((more) => callText(line(more), false))).toEqual(['Call, no answer', 'Declined call', 'Missed call', 'Call ended (1:23)', 'Call ended'])
})

it('offers no edit or forward for a call', async () => {
  expect(rightsFor(chat(), 'dev-alice', line({ mine: true })).edit).toBe(false)
  await show({}, line())
  await click('Message menu')
  await screen.findByRole('menuitem', { name: /Reply/u })
  expect(screen.queryByRole('menuitem', { name: /Forward/u })).toBeNull()
})

it('notifies of a call in the page’s language', () => {
  setLanguage('de')
  const detail = { message: 'dev-bob/1', title: 'Hike', from: 'bob', text: 'Call', count: 1, mention: false, kind: 'call' } as const
  expect(notificationIn(after(chat()), { type: 'notify', chat: 'c1', run: 'r', seq: 1, detail })?.body).toBe('bob: 📞 Anruf')
})
