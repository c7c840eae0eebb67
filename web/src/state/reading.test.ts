import { describe, expect, it } from 'vitest'
import type { Message } from '../api/types'
import { whatMoved } from '../chat/measures'
import { after, chat, live, loaded, message, roomOf, settled, who } from '../testing/samples'
import { isUnreadAbove, readUpTo } from './reading'
import type { Action } from './state'
import { unreadOf } from './state'

const bob = (n: number) => settled('bob', n, n)
/** Alice has read the first of four messages. */
const room = (...actions: Action[]) => roomOf(after(chat({ position: 1 }), loaded(bob(1)), live({ type: 'settled', messages: [2, 3, 4].map(bob) }), ...actions))
const arrives = (one: Message) => live({ type: 'message', message: one })

describe('the read mark', () => {
  it('goes on only from the first unread message', () => {
    expect([1, 2, 3].map((n) => isUnreadAbove(room(), bob(n).id))).toEqual([false, false, true])
    expect(isUnreadAbove(room(), undefined)).toBe(true) // what is being sent fills the screen
    expect([3, 4].map((n) => readUpTo(room(), bob(n).id))).toEqual([3, 'all'])
  })

  it('knows of unread messages before the window', () => {
    const desk = { unread: 500, read_position: 0, notify: 'all' as const }
    expect(isUnreadAbove(roomOf(after(chat({ position: 500, desk }), loaded(bob(499), bob(500)))), bob(499).id)).toBe(true)
  })

  it('does not move because the user sends something', () => {
    expect(unreadOf(room({ type: 'accepted', chat: 'c1', key: 'k', message: settled('alice', 1, 5) }))).toBe(3)
  })

  it('leaves an unsettled message unread that is below the edge', () => {
    const below = arrives(message('carol', 1))
    expect(readUpTo(room(below), bob(4).id)).toBe(4)
    expect(unreadOf(room(below, { type: 'seen', chat: 'c1', position: 4 }))).toBe(1)
  })

  it('counts once what the node counts without a position, and forgets what was read elsewhere', () => {
    const desk = (unread: number) => ({ unread, unread_unsettled: unread, read_position: 0, notify: 'all' as const })
    const [first, second] = [message('carol', 1), message('carol', 2)]
    const opened = (...actions: Action[]) => roomOf(after(chat({ position: 0, desk: desk(1) }), ...actions))
    const both = [loaded(first), arrives(second), live({ type: 'desk', detail: desk(2) })]
    expect([unreadOf(opened()), unreadOf(opened(...both))]).toEqual([1, 2])
    expect(isUnreadAbove(opened(...both), second.id)).toBe(true)
    expect(isUnreadAbove(opened(...both, live({ type: 'desk', detail: desk(1) })), second.id)).toBe(false)
    expect(unreadOf(opened(...both, live({ type: 'settled', messages: [settled('carol', 1, 1), settled('carol', 2, 2)] })))).toBe(2)

    const read = opened(...both, { type: 'seen', chat: 'c1' }, live({ type: 'desk', detail: desk(2) }))
    expect([unreadOf(read), read.unreported]).toEqual([0, second.id])
    expect(unreadOf(opened(live({ type: 'desk', detail: desk(0) }), arrives({ ...first, read_ahead: true })))).toBe(0)
  })

  it('takes in a message that was seen before it settled, and no other', () => {
    const settles = live({ type: 'settled', messages: [settled('carol', 1, 5), settled('carol', 2, 6)] })
    const later = room(arrives(message('carol', 1)), { type: 'seen', chat: 'c1' }, arrives(message('carol', 2)), settles)
    expect([later.read, unreadOf(later)]).toEqual([5, 1])
  })
})

it.each([
  ['nothing', {}, null],
  ['a picture below grows', { height: 1_400 }, 'layout'],
  ['a picture above grows, and the browser keeps the place', { height: 1_400, top: 900 }, 'layout'],
  ['the keyboard opens', { shown: 200 }, 'layout'],
  ['the user scrolls a little', { top: 499 }, 'user'],
  ['the user scrolls while a row grows', { top: 100, height: 1_020 }, 'user'],
])('the list knows what has moved it: %s', (_, change, cause) => {
  const before = { top: 500, height: 1_000, shown: 500 }
  expect(whatMoved(before, { ...before, ...change })).toBe(cause)
})

describe('time away is not a delay of messages', () => {
  const hostless = live({ type: 'host', detail: chat({ host: null }) }, 1_000)
  const back = () => live({ type: 'host', detail: chat({ host: who('bob') }) }, 28_500)

  it('but an election is', () => {
    expect(roomOf(after(chat(), hostless, back())).notices).toHaveLength(1)
  })

  it('after leaving and joining again', () => {
    expect(roomOf(after(chat(), live({ type: 'members', detail: chat({ phase: 'left', host: null }) }, 1_000), back())).notices).toEqual([])
  })

  it('after the node was gone', () => {
    expect(roomOf(after(chat(), hostless, { type: 'connection', to: 'lost', at: 2_000 }, back())).notices).toEqual([])
  })
})
