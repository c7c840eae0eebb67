import { describe, expect, it } from 'vitest'
import type { Message } from '../api/types'
import { after, chat, live, loaded, roomOf, settled } from '../testing/samples'
import { reduce } from './reduce'
import { findGap } from './room'
import { PAGE_LIMIT, type State, WINDOW_LIMIT } from './state'

const NOW = Date.parse('2026-11-23T10:00:00Z')
const head = { generation: 1, position: 0, hash: '' }
const expired = { text: '', deleted: true, expires_at: '2026-11-22T11:00:00Z' }

const history = (count: number, of: (position: number) => Partial<Message>) => Array.from({ length: count }, (_, at) => ({ ...settled('bob', at + 1, at + 1), ...of(at + 1) }))

/** Opens a chat at its end, and loads older pages until there are none. */
function scrollUp(all: Message[]): State {
  let state = after(chat({ position: all.length }))
  for (let end = all.length; end > 0; end -= PAGE_LIMIT) {
    const messages = all.slice(Math.max(0, end - PAGE_LIMIT), end)
    state = reduce(state, { type: 'page', chat: 'c1', page: { messages, head }, where: end === all.length ? 'latest' : 'older', full: end > PAGE_LIMIT, at: NOW })
  }
  return state
}

describe.each([['expired', expired], ['discarded', { text: '', discarded: true }]])('a long run of %s messages', (_, hidden) => {
  const all = history(3_033, (position) => (position > 30 && position <= 3_030 ? hidden : {}))

  it('leaves the messages on both sides of it in the window', () => {
    const room = roomOf(scrollUp(all))
    expect(room.messages.filter((each) => each.text !== '')).toHaveLength(33)
    expect(room.messages.length).toBeLessThanOrEqual(WINDOW_LIMIT)
    expect([room.hasOlder, room.hasNewer, findGap(room)]).toEqual([false, false, null])
  })

  it('does not cover messages that are really missing', () => {
    const state = after(chat(), loaded(), live({ type: 'settled', messages: all.filter(({ position }) => position !== 500) }, NOW))
    expect(findGap(roomOf(state))).toBe(499)
  })

  it('is not the last message of the chat list', () => {
    expect(roomOf(scrollUp(all.slice(0, 50))).last?.position).toBe(30)
  })
})

it('keeps the line of each deleted message whose timer still runs', () => {
  const room = roomOf(scrollUp(history(2 * WINDOW_LIMIT, () => ({ ...expired, expires_at: '2026-11-24T11:00:00Z' }))))
  expect(room.messages.map((each) => each.position)).toEqual(room.messages.map((_, at) => at + 1))
})
