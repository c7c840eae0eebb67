import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import type { ChatFile } from '../api/types'
import { plainText } from '../text/plain'
import { draw } from '../testing/draw'
import { message } from '../testing/samples'
import { preloadParts } from '../ui/later'
import { albumRows } from './Album'
import { Attachments, FileInput } from './Attachments'
import { CopiesFact } from './Copies'
import { MessageFiles } from './MessageFiles'
import { LARGE, LARGEST, sizeText } from './size'
import { attach } from './uploads'

beforeAll(preloadParts)
afterEach(cleanup)
URL.createObjectURL = () => 'blob:file'
URL.revokeObjectURL = () => undefined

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
  expect(screen.getByText('Only on this device so far')).toBeTruthy()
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

const ana = { device: 'd-ana', account: 'a-ana', name: 'Ana' }

it('offers no button for a file that cannot be read now, and clears an old error when it comes', async () => {
  const drawn = draw(<div />)
  Object.defineProperty(drawn.session, 'api', { value: { readFile: () => Promise.reject(new Error('gone')) } })
  const show = (more: Partial<ChatFile>) => drawn.draw(<MessageFiles chat="c1" members={2} files={[file({ name: 'map.pdf', type: 'application/pdf', here: false, ...more })]} />)
  show({ waits: 'connection', waits_for: ana })
  expect(screen.getByText(/^Arrives when you and .?Ana.? can connect$/u)).toBeTruthy()
  expect(screen.queryByRole('button')).toBeNull()
  show({})
  fireEvent.click(screen.getByRole('button', { name: 'Save map.pdf' }))
  await screen.findByRole('status')
  show({ here: true })
  expect(screen.queryByRole('status')).toBeNull()
})

it('shows the reduced copy of a photo until the original can be read', async () => {
  const drawn = draw(<div />)
  const read: string[] = []
  const readFile = async (_: string, { id }: ChatFile) => new Blob([String(read.push(id))])
  Object.defineProperty(drawn.session, 'api', { value: { readFile } })
  const photo = file({ here: false, reduced: { id: 'small', size: 200_000, here: true } })
  drawn.draw(<MessageFiles chat="c1" members={2} files={[{ ...photo, waits: 'connection', waits_for: ana }]} />)
  expect(screen.getByText(/^The original arrives when you and .?Ana.? can connect$/u)).toBeTruthy()
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Open picture duck.png' })))
  expect(new Set(read)).toEqual(new Set(['small']))
  await act(async () => drawn.draw(<MessageFiles chat="c1" members={2} files={[photo]} />))
  expect(read.at(-1)).toBe('f1')
})

it('says how large a file is', () => {
  expect([1, 1_499, 1_250_000, 2e9].map(sizeText)).toEqual(['1 KB', '1 KB', '1.3 MB', '2 GB'])
})

it('fills every row of an album', () => {
  expect(Array.from({ length: 9 }, (_, at) => albumRows(at + 2).join(''))).toEqual(['2', '12', '22', '23', '33', '223', '233', '333', '2233'])
})

it('says what files are, where their names say nothing', () => {
  const voice = file({ type: 'audio/webm', voice: true, duration_ms: 12_400 })
  const messages = [[file({})], [file({}), file({})], [file({ type: 'image/gif' })], [voice], [file({ type: 'video/mp4', duration_ms: 3_723_000 })], [file({ name: 'map.pdf', type: 'application/pdf' })]]
  expect(messages.map((files) => plainText({ text: '', files }))).toEqual(['Photo', '2 photos', 'GIF', 'Voice message (0:12)', 'Video (1:02:03)', 'map.pdf'])
  expect(plainText({ text: 'our lake', files: [file({})] })).toBe('Photo: our lake')
})

it.each([
  [{ copies: 2 }, 3, ''], [{ copies: 1, keepers: 1 }, 3, ''], [{ copies: 1 }, 1, ''],
  [{ copies: 1, here: false }, 3, 'Only on one device so far'], [{ copies: 0, here: false }, 3, 'No device is known to have this'],
])('mentions the copies of a file only if it is at risk: %o of %i', (kept, members, text) => {
  expect(draw(<MessageFiles chat="c1" members={members} files={[file(kept)]} />).container.textContent).toBe(text)
})

it('gives the others time to fetch a new file, and always has its copies in the info', () => {
  vi.useFakeTimers()
  const files = [file({ copies: 1 })]
  draw(<><MessageFiles chat="c1" members={3} files={files} sentAt={new Date().toISOString()} /><dl><CopiesFact message={{ ...message('bob', 1), files, members: 3 }} /></dl></>)
  expect([screen.queryByText(/^Only on/u), screen.getByRole('definition').textContent]).toEqual([null, 'Kept by 1 of 3'])
  act(() => void vi.advanceTimersByTime(30_000))
  expect(screen.getByText('Only on this device so far')).toBeTruthy()
  vi.useRealTimers()
})
