import { act, cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { ChatFile, Message } from '../api/types'
import { App } from '../shell/App'
import type { Action } from '../state/state'
import { caller, FakeBrowser, FakeNode } from '../testing/calling'
import { draw } from '../testing/draw'
import { chat, live, loaded, node as alice, settled } from '../testing/samples'
import { closeVoice } from './playback'

vi.mock('../installed/usePush', () => ({ usePush: () => undefined }))

class Recorder extends EventTarget {
  static isTypeSupported = () => false
  mimeType = 'audio/webm'
  start = () => undefined
  stop = () => {
    this.dispatchEvent(Object.assign(new Event('dataavailable'), { data: new Blob(['sound']) }))
    this.dispatchEvent(new Event('stop'))
  }
}

beforeEach(() => {
  vi.stubGlobal('MediaRecorder', Recorder)
  URL.createObjectURL = () => 'blob:file'
  URL.revokeObjectURL = () => undefined
})
afterEach(() => {
  act(() => {
    dispatchEvent(new Event('pagehide'))
    closeVoice()
  })
  cleanup()
  vi.unstubAllGlobals()
})

const click = async (name: string | RegExp) => fireEvent.click(await screen.findByRole('button', { name }))
const heard = () => [...document.querySelectorAll('audio')].filter(({ paused }) => !paused)

let files = 0
function voice(seq: number): Message {
  const file: ChatFile = { id: `f${++files}`, name: 'v.webm', type: 'audio/webm', size: 5, copies: 2, here: true, voice: true, duration_ms: seq * 10_000 }
  return { ...settled('bob', seq, seq), files: [file] }
}

async function show(...messages: Message[]) {
  const browser = new FakeBrowser()
  const { session, draw: redraw } = draw(null)
  const node = new FakeNode(session)
  session.api.readFile = async () => new Blob(['sound'])
  session.store.dispatch({ type: 'opened', node: alice, chats: [chat(), chat({ id: 'c2', title: 'Other' })], asOf: 0, at: 0 })
  session.store.dispatch(loaded(...messages))
  session.select('c1')
  await act(async () => redraw(<App />))
  return { browser, session, node }
}

/** Plays a voice message, and lets it reach its fourth second. */
async function play(name = /^Play .*0:10/u): Promise<void> {
  await click(name)
  await waitFor(() => expect(heard()).toHaveLength(1))
  for (const audio of heard()) fireEvent.timeUpdate(Object.defineProperties(audio, { currentTime: { value: 4, writable: true }, readyState: { value: 4 } }))
}

it('plays a voice message on in another chat, where it can be paused', async () => {
  const { session } = await show(voice(1))
  await play()
  expect(screen.queryByRole('region', { name: 'Voice message' })).toBeNull()
  act(() => session.select('c2'))
  expect(heard()).toHaveLength(1)
  fireEvent.click(within(screen.getByRole('region', { name: 'Voice message' })).getByRole('button', { name: /^Pause/u }))
  expect(heard()).toHaveLength(0)
  await click(/^Go to the voice message/u)
  expect([screen.getByRole<HTMLInputElement>('slider').value, screen.queryByRole('region', { name: 'Voice message' })]).toEqual(['4', null])
  act(() => session.select('c2'))
  expect(screen.queryByRole('region', { name: 'Voice message' })).toBeNull() // a paused one does not follow
})

it('loads a voice message again after an error, and offers another try after the second', async () => {
  await show(voice(1))
  await play()
  const [audio = document.body] = heard()
  fireEvent.error(audio)
  await waitFor(() => expect(heard()).toHaveLength(1))
  expect(screen.getByRole<HTMLInputElement>('slider').value).toBe('4')
  fireEvent.error(audio)
  expect(screen.getByText('This browser can’t play this voice message.')).toBeTruthy()
  await click('Try again')
  await waitFor(() => expect(heard()).toHaveLength(1))
  expect(screen.getByRole<HTMLInputElement>('slider').value).toBe('0')
})

it('plays one voice message at a time, and each keeps its place', async () => {
  await show(voice(1), voice(2))
  await play()
  await click(/^Play .*0:20/u)
  await waitFor(() => expect(heard()).toHaveLength(1))
  expect(screen.getAllByRole<HTMLInputElement>('slider').map(({ value }) => value)).toEqual(['4', '0'])
  expect(screen.getByRole('button', { name: /^Play .*0:10/u })).toBeTruthy()
})

it.each<[string, Action]>([
  ['the profile is locked', { type: 'passphrase' }],
  ['its chat is deleted', live({ type: 'deleted' })],
  ['it is deleted', live({ type: 'message', message: { ...settled('bob', 1, 1), text: '', deleted: true } })],
])('ends a voice message when %s', async (_, end) => {
  const { session } = await show(voice(1))
  await play()
  act(() => session.select('c2'))
  act(() => session.store.dispatch(end))
  await waitFor(() => expect(document.querySelector('audio')).toBeNull())
})

it('pauses a voice message for a call, and no picture of a call for a voice message', async () => {
  await show(voice(1))
  await play()
  await click('Start a call')
  expect(heard()).toHaveLength(0)
  await click('Turn camera on')
  await waitFor(() => expect(document.querySelector('video')).not.toBeNull())
  await document.querySelector('video')?.play()
  await click(/^Play .*0:10/u)
  expect([heard().length, document.querySelector('video')?.paused]).toEqual([1, false])
})

it('records nothing during a call', async () => {
  const { browser } = await show()
  await click('Start a call')
  await screen.findByText('Waiting for others to join')
  await click('Record a voice message')
  await screen.findByText('You can’t record during a call')
  expect(browser.on()).toEqual(['microphone'])
})

it.each(['this', 'another'])('stops a recording and keeps it when a call is answered in %s tab', async (tab) => {
  const { browser, node } = await show()
  await click('Record a voice message')
  await screen.findByRole('button', { name: 'Stop recording' })
  act(() => void node.set({ people: [caller('bob')], ringing: true }))
  if (tab === 'this') await click('Answer')
  else act(() => void node.join('c1', { offer: '' }))
  await screen.findByRole('button', { name: /^Play .?Voice message/u })
  expect(browser.tracks[0]?.live).toBe(false)
  await click(/^Remove .?Voice message/u)
  act(() => node.drop('c1', 'left'))
})
