import { expect, it } from 'vitest'
import { after, change, chat, live, loaded, message, roomOf, settled } from '../testing/samples'
import { timeline as rowsOf } from './timeline'
import type { Room } from './state'

const timeline = (room: Room) => rowsOf(room, (each) => each.author.device === 'dev-alice')

const kinds = (state: ReturnType<typeof after>) => timeline(roomOf(state)).map((row) => row.kind)

it('separates days', () => {
  const next = { ...settled('bob', 2, 2), sent_at: '2026-11-24T10:00:00Z' }
  expect(kinds(after(chat(), loaded(settled('bob', 1, 1), next)))).toEqual(['day', 'message', 'day', 'message'])
})

it('puts messages of one author together until something comes between', () => {
  const state = after(chat(), loaded(settled('bob', 1, 1), settled('bob', 2, 2), settled('carol', 1, 3)))
  const shape = timeline(roomOf(state)).flatMap((row) => (row.kind === 'message' ? [[row.first, row.last]] : []))
  expect(shape).toEqual([[true, false], [false, true], [true, true]])
})

/** Positions of messages, and a star with its place for each change. */
function places(room: Partial<Room>): string {
  const rows = timeline({ ...roomOf(after(chat())), changes: [0, 1, 2, 4, 5, 9].map((position) => change(position)), ...room })
  return rows.flatMap((row) => (row.kind === 'change' ? `*${row.change.after_position}` : row.kind === 'message' ? (row.message.position ?? row.message.state) : [])).join(' ')
}
const range = (...positions: number[]) => positions.map((position) => settled('bob', position, position))

it('puts each change behind the message that was there before', () => {
  expect(places({ messages: range(1, 2, 3) })).toBe('*0 1 *1 2 *2 3 *4 *5 *9')
  expect(places({ messages: [] })).toBe('*0 *1 *2 *4 *5 *9')
  expect(places({ messages: range(1, 6) })).toBe('*0 1 *1 *2 *4 *5 6 *9') // who left and came back has a gap
})

it('leaves out the changes beyond the loaded messages', () => {
  expect(places({ messages: range(3, 4), hasOlder: true, hasNewer: true })).toBe('*2 3 4 *4')
})

it('puts changes below what was set aside, and above what is not settled', () => {
  const [aside, sent] = [message('bob', 20, { state: 'settled' }), message('bob', 21, { state: 'sent' })]
  expect(places({ messages: [...range(9), aside, sent], hasOlder: true })).toBe('9 settled *9 sent')
})

it('gives a change its day', () => {
  const changes = [change(1, { at: '2026-11-24T10:00:00Z' })]
  expect(kinds(after(chat(), loaded(settled('bob', 1, 1)), { type: 'changes', chat: 'c1', changes }))).toEqual(['day', 'message', 'day', 'change'])
})

it('marks the first new message', () => {
  const state = after(
    chat({ position: 1 }), live({ type: 'message', message: settled('carol', 1, 2) }),
    live({ type: 'desk', detail: { unread: 1, read_position: 1, notify: 'all' } }), { type: 'selected', chat: 'c1' },
    loaded(settled('bob', 1, 1), settled('carol', 1, 2)),
  )
  expect(kinds(state)).toEqual(['day', 'message', 'new', 'message'])
})

it('shows what waits to be sent at the end, once', () => {
  const item = { key: 'k', text: 'hi', at: '2026-11-22T10:00:00Z', sending: false }
  const waiting = after(chat(), loaded(settled('bob', 1, 1)), { type: 'queued', chat: 'c1', item })
  expect(kinds(waiting)).toEqual(['day', 'message', 'queued'])
  const copied = after(
    chat(), loaded(settled('bob', 1, 1)), { type: 'queued', chat: 'c1', item }, { type: 'sending', chat: 'c1', key: 'k', sending: true },
    live({ type: 'message', message: message('alice', 1, { text: 'hi' }) }),
  )
  expect(kinds(copied)).toEqual(['day', 'message', 'message'])
})

it('has no row for a message that has disappeared, nor for its day', () => {
  const [gone, deleted] = [{ ...settled('bob', 1, 1), deleted: true, expires_at: '2026-01-01T00:00:00Z' }, { ...settled('bob', 2, 2), deleted: true }]
  expect(kinds(after(chat(), loaded(gone)))).toEqual([])
  expect(kinds(after(chat(), loaded(gone, deleted)))).toEqual(['day', 'message'])
})
