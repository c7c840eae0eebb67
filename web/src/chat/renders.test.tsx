import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { Message } from '../api/types'
import { useStore } from '../state/context'
import { selectedRoom } from '../state/state'
import { draw } from '../testing/draw'
import { chat, live, loaded, node, settled, who } from '../testing/samples'
import { ChatScreen } from './ChatScreen'

afterEach(cleanup)

const MANY = 40

function Selected() {
  const room = useStore(selectedRoom)
  return room === null ? null : <ChatScreen room={room} onSearch={() => undefined} />
}

/** Shows a chat with many messages. `looked` counts how often a row looked at its message since the last call. */
function show() {
  let looks = 0
  const messages = Array.from({ length: MANY }, (_, at): Message =>
    Object.defineProperty(settled('bob', at + 1, at + 1), 'reply_to', { get: () => void looks++, enumerable: false }))
  const { session } = draw(<Selected />, { type: 'opened', node, chats: [chat({ position: MANY })], asOf: 0, at: 0 }, loaded(...messages))
  act(() => session.store.dispatch({ type: 'selected', chat: 'c1' }))
  const looked = () => {
    const before = looks
    looks = 0
    return before
  }
  /** Lets something happen, and waits until the page shows it. */
  const after = async (...actions: Parameters<typeof session.store.dispatch>) => {
    await act(async () => {
      session.store.dispatch(...actions)
      await new Promise((resolve) => session.store.subscribe(() => resolve(undefined)))
    })
    return looked()
  }
  return { looked, after }
}

it('renders no message again when somebody types, here or elsewhere, or when a draft is saved', async () => {
  const { looked, after } = show()
  expect(looked()).toBeGreaterThanOrEqual(MANY)
  fireEvent.change(screen.getByRole('textbox', { name: 'Message' }), { target: { value: 'half a thought' } })
  expect(looked()).toBe(0)
  expect(await after(live({ type: 'typing', detail: who('bob') }, Date.now()))).toBe(0)
  expect(document.querySelector('.typing')?.textContent).toMatch(/^bob is typing/u)
  expect(await after(live({ type: 'desk', detail: { unread: 0, read_position: MANY, notify: 'all', draft: 'half a thought' } }))).toBe(0)
})

it('renders only the neighbour of a new message again', async () => {
  const { looked, after } = show()
  looked()
  // Each row is compared once, and one changes: it is no longer the last of its group.
  expect(await after(live({ type: 'message', message: settled('bob', MANY + 1, MANY + 1) }))).toBe(MANY + 1)
  expect(screen.getByText(`bob ${MANY + 1}`)).toBeTruthy()
})
