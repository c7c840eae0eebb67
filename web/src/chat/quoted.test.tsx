import { act, cleanup, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { useStore } from '../state/context'
import { selectedRoom } from '../state/state'
import { draw } from '../testing/draw'
import { chat, live, loaded, node, settled } from '../testing/samples'
import { ChatScreen } from './ChatScreen'

afterEach(cleanup)

const Selected = () => {
  const room = useStore(selectedRoom)
  return room === null ? null : <ChatScreen room={room} onSearch={() => undefined} />
}

it('gets quoted messages that are not loaded from the node, once, and keeps them up to date', async () => {
  const old = settled('bob', 1, 1)
  const unknown = settled('bob', 2, 2)
  const replies = [{ ...settled('alice', 1, 700), reply_to: old.id }, { ...settled('alice', 2, 701), reply_to: unknown.id }]
  const { session } = draw(<Selected />, { type: 'opened', node, chats: [chat({ position: 701 })], asOf: 0, at: 0 })
  const message = vi.fn(async (_: string, id: string) => {
    if (id === old.id) return { ...old, text: 'from long ago' }
    throw new Error('from before you joined')
  })
  Object.defineProperty(session, 'api', { value: { message, read: async () => undefined } })
  act(() => {
    session.store.dispatch(loaded(...replies))
    session.store.dispatch({ type: 'selected', chat: 'c1' })
  })
  await screen.findByText('from long ago')
  screen.getByText('In reply to an earlier message')
  act(() => session.store.dispatch(live({ type: 'message', message: { ...old, text: '', deleted: true } })))
  await screen.findByText('Message deleted')
  expect(message).toHaveBeenCalledTimes(2)
})
