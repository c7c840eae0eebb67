import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { draw } from '../testing/draw'
import { preloadParts } from '../ui/later'
import { Attachments } from './Attachments'
import { microphoneProblem } from './recording'
import { useUploads } from './uploads'
import { VoiceButton } from './VoiceButton'
import { barsOf, waveformOf } from './waveform'

beforeAll(preloadParts)
afterEach(() => {
  cleanup()
  vi.unstubAllGlobals()
})
URL.createObjectURL = () => 'blob:file'
URL.revokeObjectURL = () => undefined

function Names({ chat }: { chat: string }) {
  return <output>{useUploads(chat).map(({ file, sound }) => `${file.name} ${sound?.voice}`).join()}</output>
}

/** Draws the button with a microphone, and presses it. The user allows the microphone with `allow`. */
function press(chat: string, ofRecorder = 'audio/webm', ofPart = '') {
  const [release, onSend] = [vi.fn(), vi.fn()]
  class Recorder extends EventTarget {
    static isTypeSupported = () => false
    mimeType = ofRecorder
    start = () => undefined
    stop = () => {
      this.dispatchEvent(Object.assign(new Event('dataavailable'), { data: new Blob(['sound'], { type: ofPart }) }))
      this.dispatchEvent(new Event('stop'))
    }
  }
  let answer: ((stream: unknown) => void) | undefined
  vi.stubGlobal('MediaRecorder', Recorder)
  vi.stubGlobal('navigator', { mediaDevices: { getUserMedia: () => new Promise((done) => (answer = done)) } })
  const drawn = draw(<><VoiceButton chat={chat} onAttached={() => undefined} onSend={onSend} /><Attachments chat={chat} /><Names chat={chat} /></>)
  fireEvent.click(screen.getByRole('button', { name: 'Record a voice message' }))
  const allow = () => act(async () => answer?.({ getTracks: () => [{ stop: release }] }))
  return { release, onSend, allow, leave: () => drawn.draw(<Names chat={chat} />), attached: () => screen.getByRole('status').textContent }
}

it.each([
  ['Chromium', 'audio/webm;codecs=opus', 'audio/webm;codecs=opus', 'Voice message.webm'],
  ['Firefox', '', 'audio/ogg; codecs=opus', 'Voice message.ogg'],
  ['Safari', 'audio/mp4', '', 'Voice message.m4a'],
])('attaches what %s has recorded, and lets go of the microphone', async (browser, ofRecorder, ofPart, name) => {
  const { allow, release, onSend, attached } = press(browser, ofRecorder, ofPart)
  await allow()
  fireEvent.click(screen.getByRole('button', { name: 'Stop recording' }))
  await waitFor(() => expect(attached()).not.toBe(''))
  expect([attached(), release.mock.calls.length, onSend.mock.calls.length]).toEqual([`${name} true`, 1, 0])
  expect(screen.getByRole('button', { name: /^Play .?Voice message \(0:0\d\)/u })).toBeTruthy()
})

it('discards a recording with Escape', async () => {
  const { allow, release, attached } = press('discarded')
  await allow()
  fireEvent.keyDown(document.activeElement ?? document.body, { key: 'Escape' })
  expect([attached(), release.mock.calls.length, screen.queryByRole('timer')]).toEqual(['', 1, null])
})

it('keeps a recording, unsent, when another chat is opened', async () => {
  const { allow, leave, release, onSend, attached } = press('left')
  await allow()
  leave()
  await waitFor(() => expect(attached()).not.toBe(''))
  expect([attached(), release.mock.calls.length, onSend.mock.calls.length]).toEqual(['Voice message.webm true', 1, 0])
})

it('lets go of a microphone that is allowed after the chat was closed', async () => {
  const { allow, leave, release, attached } = press('late')
  leave()
  await allow()
  await waitFor(() => expect(release).toHaveBeenCalledOnce())
  expect(attached()).toBe('')
})

it('says why the microphone does not work', () => {
  expect(['NotAllowedError', 'NotFoundError', 'NotReadableError'].map((name) => microphoneProblem(new DOMException('', name)).title))
    .toEqual(['DeMes isn’t allowed to use the microphone', 'No microphone was found', 'The microphone can’t be used'])
})

it('makes a waveform of at most 64 levels, and draws any', () => {
  const levels = Array.from({ length: 1000 }, (_, at) => ({ at, level: at < 500 ? 0.1 : 0.5 }))
  const waveform = waveformOf(levels, 1000)
  expect([atob(waveform ?? '').length, barsOf(waveform, 2)]).toEqual([64, [0.2, 1]])
  expect([waveformOf([], 5), waveformOf([{ at: 1, level: 0 }], 5)]).toEqual([undefined, undefined])
  expect([barsOf(undefined, 2), barsOf(btoa('\xff'), 2)]).toEqual([[0, 0], [1, 1]])
})
