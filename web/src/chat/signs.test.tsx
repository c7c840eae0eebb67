import { act, cleanup, screen } from '@testing-library/react'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Chat, Message } from '../api/types'
import { useStore } from '../state/context'
import { Session } from '../state/session'
import { selectedRoom } from '../state/state'
import { draw } from '../testing/draw'
import { chat, loaded, member, node, settled } from '../testing/samples'
import { ChatScreen } from './ChatScreen'

afterEach(cleanup)

// A chat of one shows the invite card, which asks how the node is connected.
vi.spyOn(Session.prototype, 'api', 'get').mockReturnValue({ network: () => new Promise(() => undefined) } as Session['api'])

function Selected() {
  const room = useStore(selectedRoom)
  return room === null ? null : <ChatScreen room={room} onSearch={() => undefined} />
}

function show(shown: Chat, ...messages: Message[]) {
  const { session } = draw(<Selected />, { type: 'opened', node, chats: [shown], asOf: 0, at: 0 }, loaded(...messages))
  session.invite = () => new Promise(() => undefined)
  act(() => session.store.dispatch({ type: 'selected', chat: 'c1' }))
}

describe('a message that this device has settled alone', () => {
  const alone: Message = { ...settled('alice', 1, 1), held_by: 1, members: 2, only_here: true }
  const [alice, cleo] = [member('alice', { held: 1 }), member('cleo', { online: false, council: false })]
  it.each<[string, Partial<Chat>, string]>([
    ['whose partner has not come yet', { members: [alice], invited: [{ account: 'acc-cleo', name: 'cleo' }] }, 'Waiting to send'],
    ['whose partner is offline', { members: [alice, cleo] }, 'Waiting to send'],
    ['whose keeper has got it since', { members: [alice, cleo, member('box', { keeper: true, held: 1 })] }, 'Sent'],
    ['whose partner has got it since', { members: [alice, { ...cleo, held: 1 }], receipts: [{ from: 1, audience: 1, delivered: 1, read: 0 }] }, 'Delivered'],
    ['whose partner has its position, but not its content', { members: [alice, { ...cleo, held: 1, read: 1 }], receipts: [{ from: 1, audience: 1, delivered: 0, read: 0 }] }, 'Sent'],
    ['of one', { members: [alice] }, 'Saved on this device'],
  ])('in a chat %s', (_, more, words) => {
    show(chat({ position: 1, ...more }), alone)
    expect(screen.getByRole('button', { name: words })).toBeTruthy()
  })
})

it.each<[Partial<Chat>, RegExp]>([
  [{}, /^No messages yet/],
  [{ position: 40 }, /^Messages from before you joined/],
  [{ position: 40, cleared: 40 }, /^You have cleared/],
])('a chat without messages says why: %o', (more, words) => {
  show(chat(more))
  expect(screen.getByText(words)).toBeTruthy()
})

it('offers no vote on a poll whose state is missing', () => {
  show(chat(), { ...settled('bob', 1, 1), state_missing: true, poll: { limit: 1, people: [], options: [{ text: 'Front seat', by: [] }] } })
  expect(screen.getByText('Front seat').closest('button')).toBeNull()
  expect(screen.getByText('may be outdated')).toBeTruthy()
  expect(screen.queryByText('0 of 1')).toBeNull()
  expect(screen.getByText(/can’t see the result or vote/)).toBeTruthy()
})

it('tells by its shape whether a message was sent, delivered or read', () => {
  const shapes = [[1, 0, 0], [1, 1, 0], [1, 1, 1]].map(([bob = 0, cleo = 0, read = 0]) => {
    const members = [member('alice', { held: 1 }), member('bob', { held: bob, read }), member('cleo', { held: cleo, read })]
    show(chat({ members, receipts: [{ from: 1, audience: 2, delivered: bob + cleo, read: 2 * read }] }), { ...settled('alice', 1, 1), held_by: 1, members: 3 })
    const shape = document.querySelector('.state path')?.getAttribute('d')
    cleanup()
    return shape
  })
  expect(new Set(shapes.filter(Boolean)).size).toBe(3)
})
