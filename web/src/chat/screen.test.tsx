import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Chat } from '../api/types'
import { useStore } from '../state/context'
import { type Action, selectedRoom } from '../state/state'
import { draw } from '../testing/draw'
import { chat, loaded, member, node, settled } from '../testing/samples'
import { ChatScreen } from './ChatScreen'

afterEach(() => {
  cleanup()
  sessionStorage.clear()
})

function Selected() {
  const room = useStore(selectedRoom)
  return room === null ? null : <ChatScreen key={room.chat.id} room={room} onSearch={() => undefined} />
}

const own = settled('alice', 1, 1)
const open = chat({ position: 1, members: [member('alice'), member('bob', { role: 'founder' })] })
const adminsOnly = { ...open, settings: { ...open.settings, admins_post: true } }
const opened = (first: Chat, asOf = 0): Action => ({ type: 'opened', node, chats: [first, chat({ id: 'c2' })], asOf, at: 0 })

function show(first: Chat) {
  const drawn = draw(<Selected />, opened(first), loaded(own))
  const dispatch = (action: Action) => act(() => drawn.session.store.dispatch(action))
  drawn.session.draft = () => undefined
  dispatch({ type: 'selected', chat: 'c1' })
  return { ...drawn, dispatch }
}

function press(key: string) {
  const row = document.querySelector<HTMLElement>('[data-message]')
  if (row === null) throw new Error('no message is shown')
  act(() => row.focus())
  fireEvent.keyDown(row, { key, code: `Key${key.toUpperCase()}` })
}

it('offers a member no edit where only admins post', () => {
  const { dispatch } = show(open)
  press('e')
  expect(screen.queryByRole('textbox', { name: 'Edit message' })).not.toBeNull()
  dispatch(opened(adminsOnly, 1))
  press('e')
  expect(screen.queryByRole('textbox', { name: 'Edit message' })).toBeNull()
})

it('stops offering a reply as soon as only admins post', () => {
  const { dispatch } = show(open)
  act(() => document.querySelector<HTMLElement>('[data-message]')?.focus())
  expect(screen.queryByRole('button', { name: /^Reply to/u })).not.toBeNull()
  dispatch(opened(adminsOnly, 1))
  expect(screen.queryByRole('button', { name: /^Reply to/u })).toBeNull()
})

it('is still in the thread after a look at another chat and a break in the connection', async () => {
  const { session, sent, dispatch } = show(open)
  const thread = vi.fn(async () => ({ id: own.id, root: own, replies: [], earlier: 0 }))
  Object.defineProperty(session, 'api', { value: { thread } })
  dispatch({ type: 'thread', chat: 'c1', from: own })
  dispatch({ type: 'selected', chat: 'c2' })
  dispatch(opened(open, 1))
  dispatch({ type: 'selected', chat: 'c1' })
  await waitFor(() => expect(screen.getByRole('log', { name: 'Replies' }).textContent).toContain(own.text))
  const field = screen.getByRole('textbox', { name: 'Message' })
  fireEvent.change(field, { target: { value: 'me too' } })
  fireEvent.keyDown(field, { key: 'Enter' })
  expect(sent).toEqual([{ chat: 'c1', text: 'me too', replyTo: own.id }])
})
