import 'fake-indexeddb/auto'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { Wake } from '../api/types'
import { showNotification } from '../notifications/showNotification'
import { Store } from '../state/store'
import { chat as sampleChat, member, node } from '../testing/samples'
import { notificationOf } from './notification'
import { changeKeys, type ChatEntry, eraseDirectory, readDirectory, type Settings, writeChats } from './database'
import { CURVE } from './hpke'
import { renewExcerptKey } from './excerptKeys'
import { MAX_WAIT_MS, pushQueue } from './queue'
import { closeReadNotifications, DirectoryWriter } from './sync'
import vector from './vector.json'

const NOW = 1_800_000_005_000
const DAY = 24 * 3_600_000
const { chat, author, other } = vector
const SECOND_CHAT = 'b'.repeat(52)

const base64url = (base64: string, from = 0, to?: number) => btoa(atob(base64).slice(from, to)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')

async function prepare(entry: Partial<ChatEntry> = {}, settings: Partial<Settings> = {}) {
  const family = { id: chat, title: 'Family', isPair: false, names: { [author]: 'Ana', [other]: 'Ben' }, authors: { [author]: 6, [other]: 0 }, unread: 0, ...entry }
  await writeChats({ show: 'text', sound: true, language: 'en', ...settings }, [family, { ...family, id: SECOND_CHAT, title: 'Work', unread: 2 }], new Set([chat, SECOND_CHAT]))
  const jwk = { kty: 'EC', crv: 'P-256', d: base64url(vector.private), x: base64url(vector.public, 1, 33), y: base64url(vector.public, 33) }
  const key = await crypto.subtle.importKey('jwk', jwk, CURVE, false, ['deriveBits'])
  await changeKeys(NOW, () => [{ public: vector.public, private: key, madeAt: NOW, endsAt: NOW + 7 * DAY }])
}

const sealed = { chat, from: author, count: 1, seq: 7, preview: vector.text }
const push = (body: unknown, now = NOW) => notificationOf({ json: () => body }, now)
const textOf = async (body: unknown, now = NOW) => (await push(body, now)).body?.replace(/[\u2066-\u2069]/gu, '')

beforeEach(eraseDirectory)
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
  vi.restoreAllMocks()
})

it('shows chat, author and text, and counts for the badge', async () => {
  await prepare()
  expect(await push(sealed)).toMatchObject({ chat, title: 'Family', body: 'Ana: Dinner is ready', badge: 3, sentAt: NOW - 5_000 })
  expect(await push({ chat, from: other, count: 3 })).toMatchObject({ body: '3 new messages, the last one from Ben', badge: 5 })
})

it('stops counting what was read on another device, until the page counts again', async () => {
  await prepare({ unread: 4 })
  const corrections = [{ chat: chat.slice(0, 8), count: 1, read: true }, { chat: SECOND_CHAT.slice(0, 8), read: true }]
  expect(await push({ chat, from: other, count: 1, corrections })).toMatchObject({ body: 'Ben: New message', badge: 1, read: [SECOND_CHAT] })
  expect(await push({ chat, from: other, count: 2 })).toMatchObject({ badge: 2, read: [] })
  await prepare({ unread: 4 })
  expect(await push({ chat, from: other, count: 1, corrections: [null, { chat: '', read: true }] })).toMatchObject({ badge: 7 })
})

it('lowers the count of another chat in which a message was deleted', async () => {
  await prepare()
  await push({ chat: SECOND_CHAT, from: other, count: 3 })
  expect(await push({ chat, from: other, count: 1, corrections: [{ chat: SECOND_CHAT.slice(0, 8), count: 2 }] })).toMatchObject({ badge: 5, read: [] })
})

it('words files in the language that the user has chosen', async () => {
  await prepare({ isPair: true }, { language: 'de', sound: false })
  expect(await push({ ...sealed, preview: vector.photos })).toMatchObject({ body: '📷 2 Fotos', lang: 'de', silent: true })
})

it.each<[string, object, Partial<ChatEntry>?]>([
  ['in another’s name', { preview: vector.byOther }],
  ['moved to another chat', { chat: SECOND_CHAT, count: 0 }, { unread: 0 }],
  ['moved to a later message', { seq: 8 }],
  ['of a message that the page has had', {}, { authors: { [author]: 7 } }],
  ['of somebody who may not post', {}, { authors: { [other]: 0 } }],
  ['that is damaged', { preview: `${vector.text.slice(0, 300)}${vector.text.slice(304)}` }],
  ['that is no base64', { preview: '!' }],
])('shows only the author for an excerpt %s', async (_, change, entry) => {
  await prepare(entry)
  expect(await textOf({ ...sealed, ...change })).toMatch(/^(Ana: New message|3 new messages, the last one from Ana)$/u)
})

it('shows an excerpt once, also after the page has written, and not after two days', async () => {
  await prepare()
  expect(await textOf(sealed, NOW + 2 * DAY)).toBe('Ana: New message')
  expect(await textOf(sealed)).toBe('Ana: Dinner is ready')
  await prepare()
  expect(await textOf(sealed)).toBe('Ana: New message')
})

it('deletes a key that has ended', async () => {
  await prepare()
  await push(sealed, NOW + 7 * DAY)
  expect((await readDirectory()).keys).toEqual([])
})

it('shows no text if the user hides that', async () => {
  await prepare({}, { show: 'name' })
  expect(await textOf(sealed)).toBe('Ana: New message')
})

it('names a caller, and turns the card into a missed call', async () => {
  await prepare()
  const call = { chat, from: author, call_began_ms: NOW - 1_000 }
  expect(await textOf(call)).toBe('Ana is calling')
  expect(await textOf({ ...call, call_end: 'missed' })).toBe('Ana: Missed call')
  expect(await textOf(call, NOW + 900_000)).toBe('Ana: Missed call')
  expect(await push({ ...call, call_end: 'elsewhere' })).toMatchObject({ chat, silent: true })
  expect(await textOf({ chat, call_began_ms: NOW })).toBe('Incoming call')
})

it.each([
  ['join', /wants to join/u], ['awaited', /change of the members/u], ['admitted', /You’re in/u], ['answered', /has an answer/u], ['test', /work on this device/u],
  ['later', /^New message$/u], ['constructor', /^New message$/u],
])('words the step %s', async (step, text) => {
  expect(await push({ chat, step })).toMatchObject({ chat, body: expect.stringMatching(text) })
})

it('names who has started a chat that it does not know, without a text', async () => {
  await prepare()
  const unknown = 'c'.repeat(52)
  expect(await push({ chat: unknown, from: author, step: 'invited' })).toMatchObject({ chat: unknown, title: 'Ana', body: 'A new chat is waiting for you.' })
  expect(await push({ ...sealed, chat: unknown })).toMatchObject({ title: 'Ana', body: 'New message' })
})

it.each([{}, null, 7, { chat: 1, call_began_ms: 'x', count: -1, title: 'Bank', body: 'Pay' }])('takes the push %j for a message', async (body) => {
  expect(await push(body)).toMatchObject({ chat: undefined, title: undefined, body: 'New message' })
})

it('shows a push also without its database', async () => {
  vi.spyOn(indexedDB, 'open').mockImplementation(() => { throw new Error('denied') })
  expect(await push(sealed)).toMatchObject({ chat, body: 'New message' })
})

// WebKit's bug 315804: a suspended page can hold a transaction for half an hour.
it('shows every push in time while the storage is blocked', async () => {
  vi.useFakeTimers()
  vi.spyOn(indexedDB, 'open').mockReturnValue(new EventTarget() as IDBOpenDBRequest)
  const bodies: unknown[] = []
  const show = pushQueue(async ({ body }) => void bodies.push(body))
  for (const body of [{ count: 2 }, { count: 3 }, { call_began_ms: Date.now() }]) void show({ json: () => ({ chat, ...body }) })
  await vi.advanceTimersByTimeAsync(MAX_WAIT_MS)
  expect(bodies).toEqual(['2 new messages', '3 new messages', 'Incoming call'])
})

// Firebase promises no order of messages.
it('counts nothing of a push that a later one has overtaken', async () => {
  await prepare()
  await push({ chat, from: other, count: 5, at_ms: NOW })
  expect(await push({ chat, from: other, count: 3, at_ms: NOW - 4_000 })).toMatchObject({ isOvertaken: true, badge: 7 })
  expect(await push({ chat, from: other, count: 1, at_ms: NOW + DAY })).not.toHaveProperty('isOvertaken')
  expect(await push({ chat, from: other, count: 2, at_ms: NOW + 4_000 })).not.toHaveProperty('isOvertaken') // the server's clock was wrong
})

// Chromium's platform_notification_context_impl.cc deletes what is stored but not yet displayed.
it('does not ask Chromium for its cards', async () => {
  vi.stubGlobal('navigator', { userAgent: 'Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 Chrome/140.0.0.0' })
  const registration = { showNotification: vi.fn(), getNotifications: vi.fn() }
  await showNotification(registration as unknown as ServiceWorkerRegistration, 'first', { tag: 'a' }, chat)
  expect(registration.getNotifications).not.toHaveBeenCalled()
  expect(registration.showNotification.mock.lastCall?.[1]).not.toHaveProperty('navigate')
})

// WebKit follows `navigate` without the service worker (WKWebsiteDataStore.mm).
it('keeps one card for a chat on an iPhone, which leads to that chat', async () => {
  vi.stubGlobal('navigator', { userAgent: 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_4 like Mac OS X) AppleWebKit/605.1.15' })
  const cards = new Set<object>()
  const registration = {
    showNotification: async (title: string, options: object) => {
      const card = { title, ...options, close: () => cards.delete(card) }
      cards.add(card)
    },
    getNotifications: async () => [...cards],
  } as unknown as ServiceWorkerRegistration
  await showNotification(registration, 'first', { tag: 'a' })
  await showNotification(registration, 'other', { tag: 'b' })
  await showNotification(registration, 'second', { tag: 'a' }, chat)
  expect([...cards]).toMatchObject([{ title: 'other' }, { title: 'second', navigate: `${location.origin}/#chat=${chat}` }])
})

/** A node with excerpts turned on. */
function newNode(show = 'text') {
  const state = { wake: { on: true, previews: 'on' } as Wake, show }
  const wake = {
    get: async () => state.wake,
    previewAuthors: async () => ({ bob: 4 }),
    setPreviews: async (_: boolean, key?: string) => void (state.wake.preview_key = key),
  }
  const api = { wake, notifications: async () => ({ show: state.show, sound: true }) } as unknown as Api
  return { state, api }
}

it('replaces the key weekly, keeps the last one for a week, and deletes all when they are unwanted', async () => {
  const { state, api } = newNode()
  const keysAt = async (day: number, showsText = true) => {
    await renewExcerptKey(api, state.wake, showsText, NOW + day * DAY)
    return (await readDirectory()).keys
  }
  const [first] = await keysAt(0)
  expect(first?.private.extractable).toBe(false)
  expect(await keysAt(6)).toMatchObject([{ public: state.wake.preview_key }])
  expect(await keysAt(8)).toMatchObject([{ public: first?.public, endsAt: NOW + 15 * DAY }, { public: state.wake.preview_key }])
  expect(await keysAt(15)).not.toContainEqual(expect.objectContaining({ public: first?.public }))
  expect([await keysAt(15, false), state.wake.preview_key]).toEqual([[], undefined])
})

function storeWith(...chats: ReturnType<typeof sampleChat>[]) {
  const store = new Store()
  const open = (...now: typeof chats) => store.dispatch({ type: 'opened', node, chats: now, asOf: Date.now(), at: 0 })
  open(...chats)
  return { store, open }
}

const family = (more: object = {}) => sampleChat({ id: chat, title: 'Family', members: [member('alice'), member('bob')], ...more })

it.each<[string, (state: ReturnType<typeof newNode>['state'], open: ReturnType<typeof storeWith>['open']) => void]>([
  ['the chat is deleted', (_, open) => open()],
  ['the device is removed', (_, open) => open(family({ phase: 'removed' }))],
  ['notifications are turned off', (state) => void (state.wake.on = false)],
  ['names are hidden', (state) => void (state.show = 'nothing')],
])('erases the names when %s', async (_, change) => {
  const [{ state, api }, { store, open }] = [newNode(), storeWith(family())]
  const writer = new DirectoryWriter(api)
  const stored = async () => {
    await writer.reload()
    await writer.write(store.get())
    return JSON.stringify([...(await readDirectory()).chats.values()])
  }
  expect(await stored()).toMatch(/Family.*"bob".*"bob":4/u)
  change(state, open)
  expect(await stored()).not.toMatch(/Family|bob/iu)
})

it('closes a card when its chat is read or deleted, and not before the mailbox is read', () => {
  const { store, open } = storeWith()
  const close = vi.fn()
  closeReadNotifications(store, close)
  open(family({ mail: 'updating' }))
  open(family({ position: 1, desk: { unread: 1, read_position: 0, notify: 'all' } }))
  expect(close).not.toHaveBeenCalled()
  open(family({ position: 1, desk: { unread: 0, read_position: 1, notify: 'all' } }))
  open()
  expect(close.mock.calls).toEqual([[chat], [chat]])
})
