import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import { httpTransport } from '../api/http'
import { ApiError } from '../api/request'
import { download } from '../api/transfer'
import type { ChatFile, Message } from '../api/types'
import { ChatScreen } from '../chat/ChatScreen'
import { ForwardDialog } from '../chat/ForwardDialog'
import { LARGEST } from '../files/size'
import { attach, takeAttached } from '../files/uploads'
import { useStore } from './context'
import { draw } from '../testing/draw'
import { chat, message, node, settled } from '../testing/samples'
import { Session } from './session'

afterEach(() => {
  cleanup()
  takeAttached('c1')
  sessionStorage.clear()
})
URL.createObjectURL = () => 'blob:file'
URL.revokeObjectURL = () => undefined

const stored = (name: string): ChatFile => ({ id: name, name, type: '', size: 1, here: true, copies: 1, place: 'none' })
const EARLIER = [{ ...settled('bob', 1, 1), text: 'where?' }, { ...settled('alice', 1, 2), text: 'at the lake' }]

function Screen() {
  const room = useStore((state) => state.rooms['c1'])
  return room && <ChatScreen room={room} onSearch={() => undefined} />
}

/** A chat whose node refuses the files that are named in `refused`. `sent` has a line for each message that it takes. */
function open() {
  const drawn = draw(<div />, { type: 'opened', node, chats: [chat({ position: 2 }), chat({ id: 'c2', title: 'Second' })], asOf: 0, at: 0 },
    { type: 'page', chat: 'c1', page: { messages: EARLIER, head: { generation: 0, position: 2, hash: '' } }, where: 'latest', full: false, at: 0 })
  const [sent, refused] = [[] as string[], new Set<string>()]
  const take = (to: string, ...parts: unknown[]) => message('alice', 10 + sent.push([to, ...parts].filter(Boolean).join(' ')), { chat: to })
  const api: Partial<Api> = {
    upload: async ({ name, original }) => {
      if (name.endsWith('.avi') && original !== true) throw new ApiError({ code: 'place-unsure', title: 'It has a place', detail: '' })
      if (refused.has(name)) throw new ApiError({ code: 'file-too-large', title: 'No room', detail: '' })
      return stored(name)
    },
    readFile: async () => new Blob(['x']),
    send: async (to, _, text, replyTo, { files, forwarded } = {}) => take(to, text, files?.join('+'), replyTo, forwarded && 'forwarded'),
    sendPoll: async (to, _, { question, options, limit, forwarded }) => take(to, question, options.join('/'), limit, forwarded && 'forwarded'),
  }
  Object.defineProperty(drawn.session, 'api', { value: new Proxy(api, { get: (_, name: keyof Api) => api[name] ?? (() => new Promise(() => undefined)) }) })
  drawn.session.send = Session.prototype.send
  drawn.draw(<Screen />)
  return { ...drawn, sent, refused, api }
}

const field = () => screen.getByRole<HTMLTextAreaElement>('textbox')
const click = (name: string) => fireEvent.click(screen.getByRole('button', { name }))

function press(text: string, key: string) {
  const row = screen.getAllByRole('article').find((each) => each.textContent.includes(text)) as HTMLElement
  act(() => row.focus())
  fireEvent.keyDown(row, { key })
}

function say(text: string, ...files: string[]) {
  act(() => attach('c1', files.map((name) => new File(['x'], name))))
  fireEvent.change(field(), { target: { value: text } })
  fireEvent.keyDown(field(), { key: 'Enter' })
}

it('sends texts and files in the order of the user, and shows each as a bubble meanwhile', async () => {
  const { sent, api } = open()
  const { upload } = api as Api
  const turn = new EventTarget()
  const began = new Promise((resolve) => turn.addEventListener('begin', resolve))
  api.upload = (...given) => began.then(() => upload(...given))
  const names = Array.from({ length: 11 }, (_, at) => `f${at}`)
  say('album', ...names)
  say('after it')
  await screen.findByRole('article', { name: 'You: after it' })
  expect(screen.getAllByRole('list', { name: 'Files that are being sent' })).toHaveLength(2)
  turn.dispatchEvent(new Event('begin'))
  expect(screen.queryByRole('list', { name: 'Files to send' })).toBeNull()
  await waitFor(() => expect(sent).toEqual([`c1 album ${names.slice(0, 10).join('+')}`, 'c1 f10', 'c1 after it']))
})

it.each([['as it was', 'map+bad'], ['without the file', 'map']])('keeps caption and reply of what fails, and sends it again %s', async (_, files) => {
  const { sent, refused } = open()
  refused.add('bad')
  press('where?', 'r')
  say('here', 'map', 'bad')
  say('next')
  await waitFor(() => expect(sent).toEqual(['c1 next']))
  expect(screen.getByRole('alert').textContent).toContain('No room')
  if (files === 'map') click('Stop sending bad')
  else refused.clear()
  click('Send again')
  await waitFor(() => expect(sent).toEqual(['c1 next', `c1 here ${files} dev-bob/1`]))
})

it('keeps the text in the field while a file is too large', () => {
  open()
  act(() => attach('c1', [Object.defineProperty(new File(['x'], 'huge'), 'size', { value: LARGEST + 1 })]))
  say('my film')
  expect([field().value, screen.getAllByRole('article').length]).toEqual(['my film', EARLIER.length])
})

it.each([['Send the original', 'film.avi+lake'], ['Don’t send', 'lake']])('lets a message wait if a place may be in it: %s', async (answer, files) => {
  const { sent } = open()
  say('our trip', 'film.avi', 'lake')
  expect((await screen.findByRole('alert')).textContent).toContain('film.avi may tell where it was taken')
  expect(sent).toEqual([])
  click(answer)
  await waitFor(() => expect(sent).toEqual([`c1 our trip ${files}`]))
})

it.each([['Send the original', 'film.avi+lake'], ['Don’t send', 'lake']])('asks before it forwards a place: %s', async (answer, files) => {
  const { sent, session } = open()
  act(() => session.outbox.addCopy('c1', message('bob', 2, { text: 'trip', files: [stored('film.avi'), stored('lake')] }), { forwarded: true }))
  await screen.findByRole('alert')
  click(answer)
  await waitFor(() => expect(sent).toEqual([`c1 trip ${files} forwarded`]))
})

it('keeps caption and reply if the last file is taken out', async () => {
  const { sent } = open()
  press('where?', 'r')
  say('our trip', 'film.avi')
  say('next')
  await screen.findByRole('alert')
  click('Don’t send')
  await waitFor(() => expect(sent).toEqual(['c1 next']))
  expect(screen.getByRole('alert').closest('article')?.textContent).toMatch(/where\?.*our trip.*Not sent/u)
  click('Send again')
  await waitFor(() => expect(sent).toEqual(['c1 next', 'c1 our trip dev-bob/1']))
})

it('lets a forwarded file wait, and what follows it, while the node is off', async () => {
  const { sent, session, api } = open()
  const { readFile } = api
  vi.stubGlobal('fetch', () => Promise.reject(new TypeError('Failed to fetch')))
  const failed = vi.fn<Api['readFile']>((_, file, onProgress, signal) => download(httpTransport(''), '/file', file.size, onProgress, signal))
  api.readFile = failed
  act(() => session.outbox.addCopy('c1', message('bob', 2, { text: 'trip', files: [stored('lake')] }), { forwarded: true }))
  say('next')
  await waitFor(() => expect(session.store.get().rooms['c1']?.outbox.map(({ sending, problem }) => [sending, problem])).toEqual([[false, undefined], [false, undefined]]))
  vi.unstubAllGlobals()
  api.readFile = readFile
  await waitFor(() => {
    session.outbox.flushAll()
    expect(sent).toEqual(['c1 trip lake forwarded', 'c1 next'])
  })
  expect(failed).toHaveBeenCalledOnce()
})

it.each(['unreachable', 'unknown-file'])('uploads again by itself after a restart of the node has caused %s', async (code) => {
  const { sent, session, api } = open()
  const { upload, send } = api as Api
  const restarted = new ApiError({ code, title: 'Restarted', detail: '' })
  const uploads = vi.fn(upload)
  api.upload = code === 'unreachable' ? uploads.mockRejectedValueOnce(restarted) : uploads
  if (code === 'unknown-file') api.send = vi.fn(send).mockRejectedValueOnce(restarted)
  act(() => session.store.dispatch({ type: 'connection', to: 'open', at: 0 }))
  say('our trip', 'lake')
  say('next')
  await waitFor(() => expect(sent).toEqual(['c1 our trip lake', 'c1 next']))
  expect(uploads).toHaveBeenCalledTimes(2)
})

it('gives up on files that a running node loses again and again', async () => {
  const { api } = open()
  api.send = () => Promise.reject(new ApiError({ code: 'unknown-file', title: 'Not here any more', detail: '' }))
  say('our trip', 'lake')
  expect((await screen.findByRole('alert')).textContent).toContain('Not here any more')
})

it('warns if the browser cannot store files, says that a reload has lost them, and keeps their caption', async () => {
  const first = open()
  first.api.upload = () => new Promise(() => undefined)
  say('our trip', 'lake')
  await screen.findByText(/Keep this page open/u)
  cleanup()
  for (const { key } of first.session.store.get().rooms['c1']?.outbox ?? []) takeAttached(key)
  const { session, sent } = open()
  act(() => session.outbox.flushAll())
  expect((await screen.findByRole('alert')).closest('article')?.textContent).toMatch(/our trip.*Attach them again/u)
  expect([sent, screen.queryByRole('button', { name: 'Send again' })]).toEqual([[], null])
})

it('forwards texts, files and polls in their order to the chosen chats, after a confirmation', async () => {
  const { sent, draw: redraw } = open()
  const poll: Message['poll'] = { options: [{ text: 'tent', by: ['bob'] }, { text: 'stove', by: [] }], people: [], limit: 2, several: true }
  const messages = [message('bob', 2, { text: 'look', files: [stored('lake')] }), message('bob', 3, { text: 'nice' }), message('bob', 4, { text: 'who?', poll })]
  redraw(<ForwardDialog messages={messages} onClose={() => undefined} />)
  for (const option of screen.getAllByRole('option')) fireEvent.click(option)
  expect(sent).toEqual([])
  click('Forward')
  await waitFor(() => expect(sent).toHaveLength(6))
  for (const to of ['c1', 'c2']) {
    expect(sent.filter((line) => line.startsWith(to))).toEqual([`${to} look lake forwarded`, `${to} nice forwarded`, `${to} who? tent/stove 2 forwarded`])
  }
})

it('keeps the reply of a draft, and an unfinished edit, over a reload', async () => {
  open()
  press('where?', 'r')
  fireEvent.change(field(), { target: { value: 'by the' } })
  cleanup()
  const { sent } = open()
  fireEvent.keyDown(field(), { key: 'Enter' })
  await waitFor(() => expect(sent).toEqual(['c1 by the dev-bob/1']))

  press('at the lake', 'e')
  fireEvent.change(field(), { target: { value: 'at the north lake' } })
  cleanup()
  open()
  expect([field().getAttribute('aria-label'), field().value]).toEqual(['Edit message', 'at the north lake'])
  fireEvent.keyDown(field(), { key: 'Escape' })
  press('at the lake', 'e')
  expect(field().value).toBe('at the lake')
})
