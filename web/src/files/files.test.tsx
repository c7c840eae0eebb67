import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { AboutFiles } from '../api/transfer'
import type { ChatFile } from '../api/types'
import { Composer } from '../chat/Composer'
import { draw } from '../testing/draw'
import { chat, message, settled } from '../testing/samples'
import { Attachments, FileInput } from './Attachments'
import { forwardFiles } from './forward'
import { MessageFiles } from './MessageFiles'
import { LARGE, LARGEST, sizeText } from './size'
import { attach, sendAttached } from './uploads'
import { VoiceButton } from './VoiceButton'

afterEach(cleanup)

const file = (more: Partial<ChatFile>): ChatFile => ({ id: 'f1', name: 'duck.png', type: 'image/png', size: 1_200_000, here: true, copies: 2, ...more })

function fileOf(name: string, size: number): File {
  const made = new File(['x'], name)
  Object.defineProperty(made, 'size', { value: size })
  return made
}

it('names the limits before a file is sent, and removes it', () => {
  attach('c1', [fileOf('small', 10), fileOf('large', LARGE + 1), fileOf('too large', LARGEST + 1)])
  draw(<Attachments chat="c1" />)
  expect(screen.getAllByRole('status').map((each) => each.textContent)).toEqual([
    'This takes a while, and space on the members’ devices.', 'Too large: a file can have up to 2 GB.',
  ])
  for (const name of ['small', 'large', 'too large']) fireEvent.click(screen.getByRole('button', { name: `Remove ${name}` }))
  expect(screen.queryByRole('list')).toBeNull()
})

it('takes files that are dropped anywhere, and keeps the browser from opening them', () => {
  draw(<><FileInput chat="c2" ref={{ current: null }} onAttached={() => undefined} /><Attachments chat="c2" /></>)
  const dropped = new Event('drop', { cancelable: true })
  Object.defineProperty(dropped, 'dataTransfer', { value: { files: [fileOf('plan.pdf', 5_000)] } })
  expect(fireEvent(window, dropped)).toBe(false)
  expect(screen.getByRole('listitem').textContent).toContain('plan.pdf')
})

it('shows only harmless pictures, and lets people save the rest', () => {
  draw(<MessageFiles chat="c1" members={3} files={[file({}), file({ id: 'f2', copies: 1, name: 'x.svg', type: 'image/svg+xml' })]} />)
  expect(screen.getByRole('button', { name: 'Open picture duck.png' })).toBeTruthy()
  expect(screen.getByRole('button', { name: 'Save x.svg' })).toBeTruthy()
  expect(screen.getByText('Kept by 1 of 3')).toBeTruthy()
})

it('opens several pictures in one viewer, and turns the pages with the keyboard', async () => {
  const names = ['lake.png', 'duck.png', 'boat.png']
  const drawn = draw(<div />)
  Object.defineProperty(drawn.session, 'api', { value: { readFile: async () => new Blob(['png']) } })
  drawn.draw(<MessageFiles chat="c1" members={3} files={names.map((name) => file({ id: name, name }))} />)
  fireEvent.click(screen.getByRole('button', { name: 'Open picture duck.png' }))
  for (const [key, name, place] of [['ArrowRight', 'boat.png', '3 of 3'], ['ArrowRight', 'lake.png', '1 of 3'], ['ArrowLeft', 'boat.png', '3 of 3']] as const) {
    fireEvent.keyDown(document.body, { key })
    // The next key turns the next page.
    // oxlint-disable-next-line no-await-in-loop
    expect((await screen.findByRole('img', { name })).closest('[role=dialog]')?.textContent).toContain(place)
  }
  fireEvent.click(screen.getByRole('button', { name: 'Next picture' }))
  expect(await screen.findByRole('img', { name: 'lake.png' })).toBeTruthy()
})

it('sends what was chosen together in one message, without what fails', async () => {
  const sent: [readonly string[], AboutFiles][] = []
  const { session } = draw(<Composer chat={chat({ id: 'c4' })} names={new Map()} replyTo={settled('bob', 1, 1)} onReplyEnd={() => undefined} editing={null} onEditEnd={() => undefined} onEditLast={() => undefined} />)
  const upload: Api['upload'] = async ({ name }) => {
    if (name === 'bad') throw new Error('the disk is full')
    return file({ id: `id of ${name}` })
  }
  const sendFiles: Api['sendFiles'] = async (_chat, _key, files, about) => {
    sent.push([files, about])
    return message('alice', 1)
  }
  Object.defineProperty(session, 'api', { value: { upload, sendFiles } })
  const names = ['map.pdf', 'bad', ...Array.from({ length: 9 }, (_, at) => `${at}`)]
  act(() => attach('c4', names.map((name) => fileOf(name, 10))))
  const field = screen.getByRole('textbox', { name: 'Message' })
  fireEvent.change(field, { target: { value: 'here it is' } })
  fireEvent.keyDown(field, { key: 'Enter' })
  const ids = names.filter((name) => name !== 'bad').map((name) => `id of ${name}`)
  await waitFor(() => expect(sent).toEqual([[ids.slice(0, 9), { caption: 'here it is', replyTo: 'dev-bob/1' }], [ids.slice(9), { caption: '' }]]))
  expect(screen.getByRole('button', { name: 'Remove bad' })).toBeTruthy()
})

/** A node that cannot remove the place from files that end in .avi. */
function unsureOfFilms() {
  const upload: Api['upload'] = async ({ name }) => file({ id: name, place: name.endsWith('.avi') ? 'unsure' : 'removed' })
  const sendFiles = vi.fn<Api['sendFiles']>(async () => message('alice', 1))
  const { session } = draw(<Attachments chat="c5" />)
  Object.defineProperty(session, 'api', { value: { upload, sendFiles, readFile: async () => new Blob(['x']) } })
  return { api: session.api, sent: () => sendFiles.mock.calls.map(([, , files, about]) => [files, about.caption]) }
}

it.each([['Send the original', ['film.avi', 'lake']], ['Don’t send', ['lake']]])('lets a message wait if a place may be in it: %s', async (answer, files) => {
  const { api, sent } = unsureOfFilms()
  act(() => attach('c5', [fileOf('film.avi', 10), fileOf('lake', 10)]))
  void sendAttached(api, 'c5', { caption: 'our trip' })
  expect((await screen.findByRole('alert')).textContent).toContain('film.avi may tell where it was taken')
  expect(sent()).toEqual([])
  fireEvent.click(screen.getByRole('button', { name: answer }))
  await waitFor(() => expect(sent()).toEqual([[files, 'our trip']]))
})

it.each([[true, ['film.avi', 'lake']], [false, ['lake']]])('asks before it forwards a place: %s', async (agrees, files) => {
  const { api, sent } = unsureOfFilms()
  vi.stubGlobal('confirm', () => agrees)
  const forwarded = message('bob', 1)
  await forwardFiles(api, forwarded, [file({ name: 'film.avi' }), file({ name: 'lake' })], 'c6')
  expect(sent()).toEqual([[files, forwarded.text]])
  vi.unstubAllGlobals()
})

it('says how large a file is', () => {
  expect([1, 1_499, 1_250_000, 2e9].map(sizeText)).toEqual(['1 KB', '1 KB', '1.3 MB', '2 GB'])
})

it.each([
  ['Chromium', 'audio/webm;codecs=opus', 'audio/webm;codecs=opus', 'Voice message.webm'],
  ['Firefox', '', 'audio/ogg; codecs=opus', 'Voice message.ogg'],
  ['Safari', 'audio/mp4', '', 'Voice message.m4a'],
])('attaches what %s has recorded, and lets go of the microphone', async (browser, ofRecorder, ofPart, name) => {
  const release = vi.fn()
  class Recorder extends EventTarget {
    mimeType = ofRecorder
    start = () => undefined
    stop = () => {
      this.dispatchEvent(Object.assign(new Event('dataavailable'), { data: new Blob(['sound'], { type: ofPart }) }))
      this.dispatchEvent(new Event('stop'))
    }
  }
  vi.stubGlobal('MediaRecorder', Recorder)
  vi.stubGlobal('navigator', { mediaDevices: { getUserMedia: () => Promise.resolve({ getTracks: () => [{ stop: release }] }) } })
  const onAttached = vi.fn()
  draw(<><VoiceButton chat={browser} onAttached={onAttached} /><Attachments chat={browser} /></>)
  fireEvent.click(screen.getByRole('button', { name: 'Record a voice message' }))
  fireEvent.click(await screen.findByRole('button', { name: 'Stop recording' }))
  expect(screen.getByRole('listitem').textContent).toContain(name)
  expect(release).toHaveBeenCalledOnce()
  expect(onAttached).toHaveBeenCalledOnce()
  vi.unstubAllGlobals()
})
