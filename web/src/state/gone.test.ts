import { describe, expect, it } from 'vitest'
import { notificationIn } from '../notifications/notify'
import { after, chat, live, loaded, message, roomOf, settled } from '../testing/samples'
import { isGone } from './gone'
import { reduce } from './reduce'
import { unreadOf } from './state'

const END = '2026-11-22T10:00:20Z'
const secret = { ...settled('bob', 2, 2), text: 'a secret', expires_at: END }

describe('a message whose timer has run out', () => {
  const before = after(
    chat({ position: 2 }), loaded(settled('bob', 1, 1), secret),
    { type: 'quoted', chat: secret.chat, id: secret.id, message: secret },
    live({ type: 'message', message: { ...message('carol', 1), text: 'another secret', expires_at: END } }),
  )

  it('leaves the page without a word from the node', () => {
    expect(reduce(before, { type: 'clock', at: Date.parse(END) - 1 })).toBe(before)
    const state = reduce(before, { type: 'clock', at: Date.parse(END) })
    expect(JSON.stringify(state)).not.toContain('secret')
    expect(roomOf(state).messages.map((each) => each.deleted)).toEqual([undefined, true, true])
    expect(unreadOf(roomOf(state))).toBe(unreadOf(roomOf(before)) - 1)
    expect(state.erasures).toBeGreaterThan(before.erasures)
  })

  it('is not quoted by a reply that is being written', () => {
    expect(isGone(roomOf(before), secret, 0)).toBe(false)
    expect(isGone(roomOf(reduce(before, { type: 'clock', at: Date.parse(END) })), secret, 0)).toBe(true)
  })

  it('was never given to the system as a notification', () => {
    const detail = { title: 'Ducks', from: 'Bob', text: 'a secret', message: secret.id, mention: false, count: 1, disappears: true }
    expect(notificationIn(before, { type: 'notify', chat: secret.chat, seq: 9, run: 'r', detail })?.body).toBe('Bob: Disappearing message')
  })
})

describe('a cleared history', () => {
  const before = after(chat({ position: 2 }), loaded(settled('bob', 1, 1), secret))

  it('leaves the page, also if that has missed the event', () => {
    const cleared = chat({ position: 2, cleared: 2 })
    for (const action of [live({ type: 'cleared', detail: cleared }), { type: 'chat', chat: cleared, asOf: 99, at: 0 } as const]) {
      expect(JSON.stringify(reduce(before, action))).not.toContain('secret')
    }
  })

  it('has no earlier messages to load', () => {
    expect(roomOf(after(chat({ position: 3, cleared: 2 }), loaded(settled('bob', 3, 3)))).hasOlder).toBe(false)
  })
})
