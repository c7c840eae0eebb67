import { IDBFactory, IDBKeyRange, IDBObjectStore } from 'fake-indexeddb'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { ChatFile } from '../api/types'
import { copyOf, detach, newUpload, type Upload, uploadsOf } from '../files/uploads'
import { chat, live, node } from '../testing/samples'
import { OutboxDatabase, PART_BYTES } from './outboxDatabase'
import { MAX_PERSISTED_BYTES, PersistedOutbox } from './persistedOutbox'
import { storedOutbox } from './storage'
import { Store } from './store'

/** The Web Locks of all tabs: for each name, the requests that wait for it. */
const locks = new Map<string, (() => void)[]>()

async function request(name: string, { ifAvailable }: LockOptions, granted: (lock: object | null) => unknown) {
  const waiting = locks.get(name)
  if (waiting !== undefined && ifAvailable === true) return granted(null)
  if (waiting === undefined) locks.set(name, [])
  else await new Promise<void>((resolve) => void waiting.push(resolve))
  return granted({})
}

/** Ends the tabs that hold locks. Each lock passes to the next tab that waits. */
function endTabs(): void {
  sessionStorage.clear()
  for (const [name, waiting] of locks) {
    if (waiting.length === 0) locks.delete(name)
    waiting.shift()?.()
  }
}

beforeEach(() => {
  sessionStorage.clear()
  locks.clear()
  vi.stubGlobal('indexedDB', new IDBFactory())
  vi.stubGlobal('IDBKeyRange', IDBKeyRange)
  vi.stubGlobal('navigator', { locks: { request } })
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllGlobals()
})

const secretOf = (device: string) => btoa(device.padEnd(32))
const item = (key: string, files?: number) => ({ key, text: `text of ${key}`, files, at: '2026-01-01T00:00:00Z', sending: false })
const photo = (name: string) => newUpload(new File([`bytes of ${name}`], name, { type: 'image/jpeg' }))
const persisted = async () => (await (await OutboxDatabase.of(node.device, secretOf(node.device))).list()).map(({ key }) => key)

async function tab(device = node.device) {
  const store = new Store()
  const api: Partial<Api> = { outboxKey: async () => ({ key: secretOf(store.get().node?.device ?? '') }) }
  const outbox = new PersistedOutbox(store, () => api as Api, () => undefined)
  const open = (as: string) => {
    store.dispatch({ type: 'opened', node: { ...node, device: as }, chats: [chat()], asOf: 0, at: 0 })
    return outbox.resume()
  }
  await open(device)
  const queue = () => store.get().rooms['c1']?.outbox ?? []
  const add = (key: string, ...uploads: Upload[]) => outbox.add('c1', item(key, uploads.length || undefined), uploads)
  return { store, api, open, queue, add, keys: () => queue().map(({ key }) => key), written: () => outbox.resume() }
}

/** Lets the storage refuse what is put into the named stores. */
function refuse(...stores: string[]): void {
  const { put } = IDBObjectStore.prototype
  vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(function (this: IDBObjectStore, ...given) {
    if (stores.includes(this.name)) throw new DOMException('full', 'QuotaExceededError')
    return put.apply(this, given)
  })
}

it('shows a message only once it is persisted, and resumes it with its files in the next tab, in order', async () => {
  const first = await tab()
  const voice = { ...photo('voice.webm'), sound: { voice: true, duration_ms: 900 } }
  const forwarded = copyOf('c2', { id: 'f', name: 'far.pdf', type: '', size: 9, here: true, copies: 1 } satisfies ChatFile)
  const added = [first.add('z', { ...photo('lake.jpg'), original: true }, voice, forwarded), first.add('y'), first.add('x')]
  const persisting = () => first.store.get().rooms['c1']?.persisting
  expect([first.keys(), persisting()]).toEqual([[], 3])
  await Promise.all(added)
  expect(persisting()).toBe(0)
  expect(first.queue().map(({ key, volatile }) => [key, volatile])).toEqual([['z', undefined], ['y', undefined], ['x', undefined]])
  expect(sessionStorage).toHaveLength(0)
  endTabs()
  expect((await tab()).keys()).toEqual(['z', 'y', 'x'])
  const [lake, sound, far] = uploadsOf('z')
  expect(sound?.file).not.toBe(voice.file)
  expect([await lake?.file.text(), lake?.file.type, lake?.original, sound?.sound, far?.from]).toEqual(['bytes of lake.jpg', 'image/jpeg', true, voice.sound, forwarded.from])
})

it.each([1, PART_BYTES])('resumes a file with %i bytes in its second part, and never reads it whole', async (rest) => {
  const content = 'a'.repeat(PART_BYTES) + 'b'.repeat(rest)
  const film = new File([content], 'film.mp4')
  const read = vi.spyOn(film, 'arrayBuffer')
  await (await tab()).add('a', newUpload(film))
  endTabs()
  await tab()
  expect(await uploadsOf('a')[0]?.file.text() === content).toBe(true)
  expect(read).not.toHaveBeenCalled()
})

it('resumes only the text if the tab ends between two parts of a file', async () => {
  const film = new File([new Uint8Array(PART_BYTES + 1)], 'film.mp4')
  const stuck = Object.assign(new Blob(), { arrayBuffer: () => new Promise<never>(() => undefined) })
  const slice = vi.spyOn(film, 'slice').mockReturnValueOnce(new Blob(['first'])).mockReturnValueOnce(stuck)
  void (await tab()).add('a', newUpload(film))
  await vi.waitFor(() => expect(slice).toHaveBeenCalledTimes(2), 10_000)
  endTabs()
  expect([(await tab()).keys(), uploadsOf('a')]).toEqual([['a'], []])
})

it('resumes neither what has left the room, nor a file that was taken out, and remembers a refusal', async () => {
  const first = await tab()
  const unwanted = photo('unwanted.jpg')
  await Promise.all([first.add('a', photo('lake.jpg'), unwanted), first.add('b'), first.add('c')])
  detach('a', unwanted.key)
  first.store.dispatch({ type: 'dropped', chat: 'c1', key: 'b' })
  first.store.dispatch({ type: 'rejected', chat: 'c1', key: 'c', problem: { code: 'left', title: 'You have left', detail: '' } })
  await first.written()
  endTabs()
  expect((await tab()).queue().map(({ key, problem }) => [key, problem?.code])).toEqual([['a', undefined], ['c', 'left']])
  expect(uploadsOf('a').map(({ file }) => file.name)).toEqual(['lake.jpg'])
})

it('leaves a message to its tab, and passes it to one other tab when that ends', async () => {
  await (await tab()).add('a')
  const [second, third] = [await tab(), await tab()]
  expect([second.keys(), third.keys()]).toEqual([[], []])
  endTabs()
  await vi.waitFor(() => expect(second.keys()).toEqual(['a']), 10_000)
  await third.written()
  expect(third.keys()).toEqual([])
})

it('keeps a message from another profile at the same origin, until its own is back', async () => {
  const { add, open, keys } = await tab()
  await add('a', photo('lake.jpg'))
  await open('dev-other')
  expect(keys()).toEqual([])
  await open(node.device)
  expect([keys(), uploadsOf('a').length]).toEqual([['a'], 1])
})

it('deletes what a profile has left a month ago, but not its own', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  await (await tab()).add('a')
  vi.setSystemTime(Date.now() + 31 * 24 * 3_600_000)
  expect(await persisted()).toEqual(['a'])
  await tab('dev-other')
  expect(await persisted()).toEqual([])
})

it('keeps what waits over a lock of the node, and persists while the node is off', async () => {
  const { store, api, add, open, keys } = await tab()
  api.outboxKey = () => Promise.reject(new Error('off'))
  await add('a')
  store.dispatch({ type: 'passphrase' })
  expect(store.get().rooms).toEqual({})
  await open(node.device)
  expect([keys(), await persisted()]).toEqual([['a'], ['a']])
})

it('deletes the messages of a deleted chat, also if no tab saw that', async () => {
  const first = await tab()
  await first.add('a')
  await (await OutboxDatabase.of(node.device, secretOf(node.device))).put('ended', { chat: 'gone', order: 1, item: item('b'), uploads: [] })
  first.store.dispatch(live({ type: 'deleted' }))
  await first.written()
  await vi.waitFor(async () => expect(await persisted()).toEqual([]), 10_000)
})

it('gives the browser no text, name or content in the clear', async () => {
  const put = vi.spyOn(IDBObjectStore.prototype, 'put')
  await (await tab()).add('a', photo('lake.jpg'))
  const values = put.mock.calls.map(([value]) => JSON.stringify(value) + new TextDecoder().decode((value as { data: ArrayBuffer }).data))
  expect(values).toHaveLength(2)
  expect(values.join()).not.toMatch(/text of|lake/u)
})

it.each(['too large', 'without room'])('persists only the text of files that are %s, and says so', async (why) => {
  const film = photo('film.mp4')
  const read = vi.spyOn(film.file, 'arrayBuffer')
  if (why === 'too large') Object.defineProperty(film.file, 'size', { value: MAX_PERSISTED_BYTES + 1 })
  else refuse('files')
  const first = await tab()
  await first.add('a', film)
  expect([first.queue()[0]?.volatile, read.mock.calls.length]).toEqual([true, why === 'too large' ? 0 : 1])
  endTabs()
  expect([(await tab()).queue()[0]?.text, uploadsOf('a')]).toEqual(['text of a', []])
})

it('keeps a message over a reload if the database refuses it, and says that it is not safe', async () => {
  refuse('items', 'files')
  const first = await tab()
  await Promise.all([first.add('a'), first.add('b')])
  expect(first.queue().map(({ volatile }) => volatile)).toEqual([true, true])
  first.store.dispatch({ type: 'dropped', chat: 'c1', key: 'a' })
  expect((await tab()).keys()).toEqual(['b'])
})

it('shows a message although the database never answers', async () => {
  const { add, queue } = await tab()
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  const open = vi.fn(() => new EventTarget())
  vi.stubGlobal('indexedDB', { open })
  const added = add('a')
  await vi.waitFor(() => expect(open).toHaveBeenCalled(), { timeout: 10_000, interval: 5 }) // or it would write to the next test's database
  await vi.runAllTimersAsync()
  await added
  expect(queue()[0]?.volatile).toBe(true)
})

it('moves what an earlier release has left in the tab to the database, and forgives nonsense', async () => {
  sessionStorage.setItem(`queue ${node.device} c1`, JSON.stringify([{ ...item('z'), sending: true }, 1, { key: 2 }, item('y')]))
  const first = await tab()
  expect(first.queue().map(({ key, sending }) => [key, sending])).toEqual([['z', false], ['y', false]])
  await first.written()
  expect(storedOutbox.get(node.device, 'c1')).toEqual([])
  endTabs()
  sessionStorage.setItem(`queue ${node.device} c1`, '[1, {"key": 2}, null')
  expect((await tab()).keys()).toEqual(['z', 'y'])
})
