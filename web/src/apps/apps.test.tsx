import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { httpTransport } from '../api/http'
import { upload } from '../api/transfer'
import type { AppUpdates, LiveEvent, NewUpdate } from '../api/types'
import { AddMenu } from '../chat/AddMenu'
import { MessageBody } from '../chat/MessageBody'
import { Attachments } from '../files/Attachments'
import type { Prepared } from '../files/prepare'
import { takeAttached } from '../files/uploads'
import { draw } from '../testing/draw'
import { chat, message, node } from '../testing/samples'
import { AppWindow } from './AppWindow'
import { AppFrame } from './AppFrame'
import { Bridge, type Chat } from './bridge'
import { closesNetwork } from './closed'
import { appName } from './name'
import { placeIn } from './addresses'

const at = (address: string) => vi.stubGlobal('location', new URL(address))

afterEach(() => {
  cleanup()
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

const RUN = { path: '/run/x/', name: 'x', own: true, address: 'me-in-here', max_update: 128_000 }

const by = { account: 'acc-bob', name: 'bob' }
const update = (serial: number) => ({ serial, payload: { n: serial }, by, address: 'bob-in-here', sent_at: '2026-01-01T00:00:00Z' })

/** A chat whose updates the test writes, and the bridge to an app in it. */
function connect(kept: { serials: number[]; generation: number }) {
  const told: string[] = []
  const sent: NewUpdate[] = []
  const chat = {
    updates: async (after: number): Promise<AppUpdates> => ({
      updates: kept.serials.filter((serial) => serial > after).map(update), last: kept.serials.at(-1) ?? 0,
      earlier: kept.serials.filter((serial) => serial <= after).length, generation: kept.generation,
    }),
    send: async (each: NewUpdate) => sent.push(each),
    prepare: vi.fn<Chat['prepare']>(), keep: vi.fn<Chat['keep']>(), close: vi.fn<Chat['close']>(), failed: vi.fn<Chat['failed']>(), restart: vi.fn<Chat['restart']>(),
    databases: vi.fn<Chat['databases']>(), keepDatabases: vi.fn<Chat['keepDatabases']>(), ready: vi.fn<Chat['ready']>(), show: vi.fn<Chat['show']>(),
    realtime: { listen: vi.fn<Chat['realtime']['listen']>(() => new Promise(() => undefined)), send: vi.fn<Chat['realtime']['send']>() },
  }
  const bridge = new Bridge(chat, (news) => told.push('updates' in news ? news.updates.map((each) => `${each.serial}/${each.max_serial}`).join(' ') : Object.keys(news).join()))
  return { bridge, chat, told, sent }
}

it('tells an app each update once, in the order of the chat', async () => {
  const kept = { serials: [3, 8], generation: 1 }
  const { bridge, told, chat } = connect(kept)
  await bridge.tell()
  expect(told).toEqual([]) // it does not listen yet
  bridge.asked({ app: 'listen', serial: 3 })
  await vi.waitFor(() => expect(told).toEqual(['8/8']), 10_000)
  kept.serials.push(9, 12)
  await Promise.all([bridge.tell(), bridge.tell()])
  await vi.waitFor(() => expect(told.filter((each) => each !== '')).toEqual(['8/8', '9/12 12/12']), 10_000)
  expect(chat.restart).not.toHaveBeenCalled()
})

it.each([
  ['something earlier was read late', { serials: [2, 3], generation: 1 }], ['people have continued the chat', { serials: [3], generation: 2 }],
])('starts the app anew when %s', async (_, later) => {
  const kept = { serials: [3], generation: 1 }
  const { bridge, told, chat } = connect(kept)
  bridge.asked({ app: 'listen', serial: 0 })
  await vi.waitFor(() => expect(told).toEqual(['3/3']), 10_000)
  Object.assign(kept, later)
  await bridge.tell()
  expect(chat.restart).toHaveBeenCalledOnce()
})

it('passes on what an app sends, and nothing else that a hostile frame says', async () => {
  const { bridge, chat, sent } = connect({ serials: [], generation: 1 })
  for (const strange of [null, 'x', 7, {}, { app: 'token' }, { app: 'send' }, { app: 'send', update: 'x' }, { app: ['close'] }]) bridge.asked(strange as never)
  bridge.asked({ app: 'send', update: { payload: 1, info: { toString: 'x' }, summary: 'two', chat: 'another', notify: { '*': 'your turn', a: 7 } } })
  bridge.asked({ app: 'send', update: {} })
  await vi.waitFor(() => expect(sent).toEqual([{ payload: 1, summary: 'two', notify: { '*': 'your turn' } }, { payload: null }]), 10_000)
  bridge.asked({ app: 'chat', text: 'I won', file: { name: 'a.PNG', blob: new Blob(['hello']) } })
  bridge.asked({ app: 'chat', text: 'and again' })
  const [text, file] = chat.prepare.mock.calls[0] ?? []
  expect([text, file?.name, file?.type, await file?.text(), chat.prepare.mock.calls.length]).toEqual(['I won', 'a.PNG', 'image/png', 'hello', 1])
  expect(chat.close).not.toHaveBeenCalled()
  for (let n = 0; n < 5_000; n++) bridge.asked({ app: 'send', update: { payload: n } })
  await vi.waitFor(() => expect(sent).toHaveLength(1_002), 10_000)
})

it('keeps what an app stores, a moment later or when it ends', async () => {
  vi.useFakeTimers()
  const { bridge, chat } = connect({ serials: [], generation: 1 })
  for (let level = 1; level < 100; level++) bridge.asked({ app: 'keep', stored: { level: `${level}`, strange: 7 } })
  expect(chat.keep).not.toHaveBeenCalled()
  await vi.advanceTimersByTimeAsync(1_000)
  bridge.asked({ app: 'keep', stored: 'nothing' })
  await bridge.keep()
  await bridge.keep()
  await vi.advanceTimersByTimeAsync(5_000)
  expect(chat.keep.mock.calls).toEqual([[{ level: '99' }], [{}]])
})

it.each([['answers', true], ['does not answer', false]])('closes after the last words of an app that %s', async (_, answers) => {
  vi.useFakeTimers()
  const { bridge, chat, told, sent } = connect({ serials: [], generation: 1 })
  void bridge.close()
  bridge.asked({ app: 'send', update: { payload: 'bye' } })
  bridge.asked({ app: 'keep', stored: { level: '7' } })
  await vi.advanceTimersByTimeAsync(10)
  expect([told, chat.close.mock.calls]).toEqual([['closing'], []])
  if (answers) bridge.asked({ app: 'closed' })
  await vi.advanceTimersByTimeAsync(answers ? 0 : 3_000)
  expect([sent, chat.keep.mock.calls, chat.close.mock.calls]).toEqual([[{ payload: 'bye' }], [[{ level: '7' }]], [[]]])
})

it('sends realtime data once the channel is joined, and holds only so much', async () => {
  const { bridge, chat, told } = connect({ serials: [], generation: 1 })
  chat.realtime.listen.mockResolvedValueOnce({ packets: [], next: 4 }).mockResolvedValueOnce({ packets: ['AQ=='], next: 5 })
  bridge.asked({ app: 'realtime', data: new Uint8Array([9]) })
  bridge.asked({ app: 'join' })
  for (const data of ['text', new Uint8Array(128_001), ...Array.from({ length: 999 }, () => new Uint8Array([1]))]) bridge.asked({ app: 'realtime', data })
  expect(chat.realtime.send).not.toHaveBeenCalled()
  await vi.waitFor(() => expect([told, chat.realtime.send.mock.calls]).toEqual([['realtime'], [[Array.from({ length: 256 }, () => 'AQ==')]]]), 10_000)
  bridge.end()
  expect(chat.realtime.listen.mock.calls.map(([from, signal]) => [from, signal.aborted])).toEqual([[0, true], [4, true], [5, true]])
})

it('asks only about links to websites and mail addresses', () => {
  const { bridge, chat } = connect({ serials: [], generation: 1 })
  const links = ['javascript:alert(1)', 'file:///etc/passwd', 'demes://join', 'https://bank.example@evil.example/', 7, 'https://bücher.example', 'mailto:a@b.example']
  for (const href of links) bridge.asked({ app: 'link', href })
  bridge.asked({ app: 'trouble', why: 'link', what: 'javascript:alert(1)' })
  expect(chat.show.mock.calls.map(([{ what }]) => what)).toEqual(['https://xn--bcher-kva.example/', 'mailto:a@b.example'])
})

it.each([
  [undefined, 'index.html'], ['', 'index.html'], ['#day2', '#day2'], ['a.html?b=1', 'a.html?b=1'],
  ['../y/', 'index.html'], ['/api/v1/node', 'index.html'], ['//example.com', 'index.html'], ['javascript:alert(1)', 'index.html'], ['http://[', 'index.html'],
])('opens an app at %s only if that is inside the app', (place, address) => {
  at('http://localhost:3000/')
  expect(placeIn('/run/x/', place)).toBe(`http://localhost:3000/run/x/${address}`)
})

const chess = () => <AppFrame run={{ ...RUN, message: message('bob', 1, { app: { name: 'Chess', serial: 0 } }) }} onClosed={() => undefined} />
const frameIs = () => ['src', 'sandbox'].map((name) => screen.getByTitle('Chess').getAttribute(name))

it.each([
  ['http://localhost:3000', 'http://x.localhost:3000/index.html'], ['http://127.0.0.1:3200', 'http://x.localhost:3200/index.html'],
  ['https://chat.example.org', 'https://chat.example.org/run/x/index.html'],
])('finds an app from the page at %s', (page, address) => {
  at(page)
  draw(chess())
  expect(frameIs()).toEqual([address, 'allow-scripts allow-forms'])
})

it('tries an app’s folder if its name leads nowhere, and says so if that fails too', () => {
  vi.useFakeTimers()
  at('http://localhost:3000')
  draw(chess())
  act(() => void vi.advanceTimersByTime(20_000))
  expect([...frameIs(), screen.queryByRole('alert')]).toEqual(['http://localhost:3000/run/x/index.html', 'allow-scripts allow-forms', null])
  act(() => void vi.advanceTimersByTime(20_000))
  expect(screen.getByRole('alert').textContent).toContain('does not answer')
})

it('shows an app with what has happened in it, and starts it in a frame without an origin', async () => {
  const notes = [{ text: 'all done', by: { ...by, device: 'dev-bob' }, sent_at: '2026-01-01T00:00:00Z' }]
  const files = [{ id: 'f1', name: 'x.xdc', type: 'application/webxdc+zip', size: 10, here: true, copies: 1 }]
  const app = { name: 'Checklist', document: 'Saturday', summary: '✓ 2/3', notes, serial: 7, pending: 1 }
  const { session } = draw(<><MessageBody message={message('bob', 1, { app, files, text: '' })} /><AppWindow /></>)
  Object.defineProperty(session, 'api', { value: { startApp: async () => RUN, appUpdates: async () => ({ updates: [], last: 0, earlier: 0, generation: 1 }) } })
  for (const text of ['Saturday – Checklist', '✓ 2/3', 'all done', '1 change waits until someone is online']) screen.getByText(text)
  fireEvent.click(screen.getByRole('button', { name: 'Open Checklist' }))
  const frame = await screen.findByTitle('Checklist')
  screen.getByRole('dialog', { name: 'Saturday – Checklist' })
  expect(frame.getAttribute('sandbox')).toBe('allow-scripts allow-forms')
  const gone = message('bob', 1, { deleted: true, text: '' })
  act(() => session.store.dispatch({ type: 'live', at: 0, event: { type: 'message', chat: 'c1', message: gone, run: 'r', seq: 9 } as LiveEvent }))
  await waitFor(() => expect(screen.queryByTitle('Checklist')).toBeNull()) // the app ends with its message
})

it('starts no stranger’s app in a browser that looks for the websites that it names', async () => {
  const { session } = draw(<AppWindow />)
  const app = { ...RUN, message: message('bob', 1, { app: { name: 'Chess', serial: 0 }, text: '' }), own: false }
  act(() => session.store.dispatch({ type: 'app', app }))
  await screen.findByText(/can’t keep other people’s apps off the internet/u)
  expect(screen.queryByTitle('Chess')).toBeNull()
  expect(screen.queryByRole('button', { name: /Start/u })).toBeNull()
  expect([
    closesNetwork(undefined), closesNetwork([]), closesNetwork([{ brand: 'Chromium', version: '148' }]),
    closesNetwork([{ brand: 'Not A', version: '999' }]), closesNetwork([{ brand: 'Microsoft Edge', version: '156' }, { brand: 'Chromium', version: '156' }]),
  ]).toEqual([false, false, false, false, true])
})

it('names a built-in app in the reader’s language', () => {
  expect(['أربعة في صف', 'Four in a row', 'Chess\u202E'].map(appName)).toEqual(['Four in a row', 'Four in a row', 'Chess'])
})

it('attaches an app that comes with DeMes', async () => {
  vi.stubGlobal('fetch', async (path: string) => new Response(`archive of ${path}`))
  draw(<><AddMenu chat={chat({ id: 'c9' })} text="" onAttached={vi.fn()} onScheduled={vi.fn()} onPlace={vi.fn()} /><Attachments chat="c9" /></>)
  fireEvent.click(screen.getByRole('button', { name: 'Add a file or poll' }))
  fireEvent.click(await screen.findByRole('menuitem', { name: 'Four in a row' }))
  await waitFor(() => screen.getByText('Four in a row'))
  vi.unstubAllGlobals()
})

it('sends a photo from an app only when the user does, and has its place removed', async () => {
  const asked: string[] = []
  vi.stubGlobal('XMLHttpRequest', class extends EventTarget {
    status = 201
    responseText = '{"id":"f1","place":"removed"}'
    upload = new EventTarget()
    open = (_: string, url: string) => asked.push(url)
    setRequestHeader = () => undefined
    abort = () => undefined
    send = () => this.dispatchEvent(new Event('load'))
  })
  const { session, draw: redraw } = draw(<div />, { type: 'opened', node, chats: [chat({ id: 'c8' })], asOf: 0, at: 0 })
  const send = vi.fn(async () => message('alice', 1))
  Object.defineProperty(session, 'api', {
    value: { send, upload: (file: Prepared, onProgress: () => void, signal: AbortSignal) => upload(httpTransport(''), file, onProgress, signal) },
  })
  const app = message('bob', 1, { chat: 'c8', app: { name: 'Camera', serial: 0 } })
  redraw(<><AppFrame run={{ ...RUN, message: app }} onClosed={() => undefined} /><Attachments chat="c8" /></>)
  const source = Object.assign(new MessageChannel().port1, { postMessage: () => undefined }) // stands for the app's window
  Object.defineProperty(screen.getByTitle('Camera'), 'contentWindow', { value: source })
  fireEvent(window, new MessageEvent('message', { source, data: { app: 'chat', file: { name: 'lake.jpg', blob: new Blob(['photo']), original: true } } }))
  await screen.findByRole('button', { name: 'Remove lake.jpg' })
  expect(asked).toEqual([])
  act(() => void session.outbox.add('c8', { text: '' }, takeAttached('c8')))
  await vi.waitFor(() => expect(send).toHaveBeenCalledOnce(), 10_000)
  expect(asked).toEqual([expect.stringContaining('remove_place=true')])
  vi.unstubAllGlobals()
})

it('tells an app of its user, and of nothing else', () => {
  draw(chess())
  const told: unknown = JSON.parse(screen.getByTitle('Chess').getAttribute('name') ?? '')
  expect(told).toEqual({ address: 'me-in-here', name: '', maxUpdate: 128_000, language: 'en', stored: {} })
})
