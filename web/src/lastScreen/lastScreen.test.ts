import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { LiveListener, Transport } from '../api/transport'
import type { BriefEvent, Message } from '../api/types'
import { Session } from '../state/session'
import { Store } from '../state/store'
import { chat, member, node, settled } from '../testing/samples'
import { mayErase } from './erasures'
import { ScreenKeeper } from './keeper'
import { type LastScreen, showLastScreen, toStore } from './screen'
import { screenStorage } from './storage'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
  sessionStorage.clear()
})

const family = chat({ position: 2, members: [member('alice'), member('bob', { online: true })] })
const [hello, secret] = [{ ...settled('bob', 1, 1), text: 'hello' }, { ...settled('bob', 2, 2), text: 'secret' }]
const screenOf = (messages: Message[], of = family): LastScreen =>
  ({ node, outboxKey: 'AQID', chats: [of], previews: [{ chat: of.id, last: messages.at(-1), at: hello.sent_at }], tails: { [of.id]: messages } })

/** A session with a node that has two messages, and a storage whose erasures end on request. */
function setUp(shown: LastScreen | null = null) {
  const world = { messages: [hello, secret], stored: shown, requests: [] as string[], listener: undefined as LiveListener | undefined, erasure: Promise.resolve(), isStarting: false }
  const answers: Record<string, () => unknown> = {
    node: () => node,
    chats: () => ({ chats: [family], returning: [] }),
    previews: () => ({ previews: screenOf(world.messages).previews }),
    messages: () => ({ messages: world.messages }),
    [family.id]: () => ({ ...family, mail: 'updating' }),
    changes: () => ({ changes: [] }),
    'outbox-key': () => ({ key: 'AQID' }),
  }
  const transport = {
    async fetch(path: string, { method = 'GET' }) {
      world.requests.push(`${method} ${path}`)
      if (world.isStarting && path === '/chats') await new Promise(() => undefined)
      return Response.json(answers[path.split('?')[0]?.split('/').at(-1) ?? '']?.() ?? {})
    },
    live: (_: string, listener: LiveListener) => void (world.listener = listener),
  } as unknown as Transport
  const storage = {
    read: async () => world.stored,
    write: async (screen: LastScreen) => void (world.stored = screen),
    erase: () => world.erasure.then(() => void (world.stored = null)),
  }
  const session = new Session(new Store())
  const keeper = new ScreenKeeper(session.store, storage, transport, shown)
  session.connect(keeper.transport)
  if (shown !== null) showLastScreen(session.store, shown)
  const open = async () => {
    world.listener?.opened()
    await vi.advanceTimersByTimeAsync(5_000)
  }
  const holdErasures = () => {
    const { promise, resolve } = ((end = (): void => undefined) => ({ promise: new Promise<void>((done) => void (end = done)), resolve: () => end() }))()
    world.erasure = promise
    return resolve
  }
  const texts = () => session.store.get().rooms[family.id]?.messages.map(({ text }) => text)
  return { world, session, keeper, open, holdErasures, texts, hasSecret: () => JSON.stringify(world.stored).includes('secret') }
}

it('stores nothing that disappears, nobody as online, and no draft', () => {
  const kept = (screen: LastScreen) => JSON.stringify(toStore(screen))
  expect(kept(screenOf([hello, secret]))).toMatch(/hello.*secret/u)
  expect(kept(screenOf([hello, { ...secret, expires_at: '2030-01-01T00:00:00Z' }]))).not.toContain('secret')
  expect(kept(screenOf([hello, { ...secret, state: 'pending' }]))).not.toContain('secret')
  expect(kept(screenOf([secret], { ...family, pending_settings: { ...family.settings, disappear_after_s: 60 } }))).not.toContain('secret')
  expect(kept(screenOf([hello], { ...family, desk: { ...family.desk, draft: 'secret' } }))).not.toMatch(/secret|"online":true/u)
})

it('shows the screen, sends and marks nothing until the node runs, and then has the node’s messages', async () => {
  const { world, session, open, texts } = setUp(toStore(screenOf([{ ...hello, id: 'gone', text: 'old' }])))
  session.select(family.id)
  void session.send(family.id, 'meanwhile')
  await vi.advanceTimersByTimeAsync(15_000)
  expect([texts(), session.store.get().rooms[family.id]?.outbox.length, world.requests]).toEqual([['old'], 1, []])
  await open()
  expect(texts()).toEqual(expect.arrayContaining(['hello', 'secret']))
  expect(texts()).not.toContain('old')
  expect(world.requests).toContain(`POST /chats/${family.id}/messages`)
})

it('shows no gap: the screen stays until its chat has read the mailbox', async () => {
  const { world, session, texts } = setUp(toStore(screenOf([hello])))
  const emit = (seq: number, event: object) => world.listener?.event({ run: 'one', seq, chat: family.id, ...event } as BriefEvent)
  const later = { ...settled('bob', 3, 3), text: 'later' }
  world.isStarting = true
  session.select(family.id)
  world.listener?.opened()
  await vi.advanceTimersByTimeAsync(100)
  emit(1, { type: 'settled', messages: [later] })
  await vi.advanceTimersByTimeAsync(100)
  expect(texts()).toEqual(['hello'])
  emit(2, { type: 'members', detail: { ...family, position: 3 } })
  await vi.advanceTimersByTimeAsync(100)
  expect([texts(), session.store.get().isStale]).toEqual([['hello', 'secret', 'later'], true])
})

it('adds a message to the screen at once if none is missing', async () => {
  const { world, session, texts } = setUp(toStore(screenOf([hello, secret])))
  world.isStarting = true
  session.select(family.id)
  world.listener?.opened()
  world.listener?.event({ run: 'one', seq: 1, chat: family.id, type: 'settled', messages: [{ ...settled('bob', 3, 3), text: 'next' }] } as BriefEvent)
  await vi.advanceTimersByTimeAsync(100)
  expect(texts()).toEqual(['hello', 'secret', 'next'])
})

it('erases the screen before the node gets a deletion, and writes it again from the node', async () => {
  const { world, session, open, holdErasures, hasSecret } = setUp()
  await open()
  expect(hasSecret()).toBe(true)
  const release = holdErasures()
  const deleted = session.deleteMessage(secret)
  await vi.advanceTimersByTimeAsync(100)
  expect(world.requests.join()).not.toContain('DELETE')
  world.messages = [hello] // the page gets no event
  release()
  await deleted
  expect(world.stored).toBeNull()
  await vi.advanceTimersByTimeAsync(5_000)
  expect([hasSecret(), JSON.stringify(world.stored).includes('hello')]).toEqual([false, true])
})

it.each<object>([
  { type: 'message', message: { ...secret, text: '', deleted: true } },
  { type: 'settled', messages: [{ ...secret, text: 'corrected', edited_at: secret.sent_at }] },
  { type: 'message', message: { ...secret, expires_at: '2030-01-01T00:00:00Z' } },
  { type: 'members', detail: { ...family, blocked: true } },
  { type: 'cleared', detail: family }, { type: 'deleted' }, { type: 'reset' },
])('erases the screen before the page gets the event $type (%#), and keeps the order', async (event) => {
  const { world, session, open, holdErasures } = setUp()
  await open()
  const got: string[] = []
  session.onEvent((_, { type }) => got.push(`${type} ${world.stored === null}`))
  const release = holdErasures()
  for (const each of [event, { type: 'typing' }]) world.listener?.event({ run: 'r', seq: 9, chat: family.id, ...each } as BriefEvent)
  await vi.advanceTimersByTimeAsync(100)
  expect(got).toEqual([])
  release()
  await vi.advanceTimersByTimeAsync(100)
  expect(got).toEqual([`${(event as BriefEvent).type} true`, 'typing true'])
})

it('takes every change for an erasure, except the everyday ones', () => {
  const erasing = ['DELETE /chats/c/messages/d/1/here', 'PATCH /chats/c/messages/d/1', 'DELETE /chats/c/history', 'PUT /blocked/a', 'POST /backup/restore', 'POST /later']
  const harmless = ['GET /chats', 'POST /chats/c/messages', 'POST /chats/c/read', 'PATCH /chats/c/desk', 'PUT /wake', 'POST /uploads?name=a']
  expect([...erasing, ...harmless].filter((request) => mayErase(...(request.split(' ') as [string, string])))).toEqual(erasing)
})

it('is encrypted, and unreadable for another version', async () => {
  vi.useRealTimers()
  vi.stubGlobal('Response', function keepBytes(body: ArrayBuffer) { return { arrayBuffer: async () => body } }) // that of the test's DOM takes no bytes
  const entries = new Map<string, Response>()
  const cache = { put: async (key: string, value: Response) => void entries.set(key, value), delete: async (key: string) => entries.delete(key) }
  vi.stubGlobal('caches', { open: async () => cache, has: async () => true, match: async (key: string) => entries.get(key) })
  await screenStorage('1').write(screenOf([secret]))
  expect((await Promise.all([...entries.values()].map(async (entry) => new TextDecoder().decode(await entry.arrayBuffer())))).join()).not.toContain('secret')
  expect(await screenStorage('1').read()).toMatchObject({ outboxKey: 'AQID' })
  expect(await screenStorage('2').read()).toBeNull()
  await screenStorage('1').erase()
  expect(entries.size).toBe(0)
})

it('has nothing to erase in a browser that denies the Cache API, and fails after any other error', async () => {
  const failWith = (name: string) => vi.stubGlobal('caches', { has: () => Promise.reject(new DOMException('', name)) })
  failWith('SecurityError')
  await expect(screenStorage('1').erase()).resolves.toBeUndefined()
  failWith('UnknownError')
  await expect(screenStorage('1').erase()).rejects.toMatchObject({ name: 'UnknownError' })
})
