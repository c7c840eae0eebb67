import { act, cleanup, fireEvent, screen, within } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { unreachable } from '../api/request'
import { ChatFace } from '../chat/ChatFace'
import { chat, live, member, message, who } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { Avatar } from '../ui/Avatar'
import { ChatListItem } from './ChatListItem'
import { Colours } from './Colours'
import { ListSearch } from './ListSearch'
import { NotifyHint } from '../notifications/NotifyHint'

afterEach(() => {
  cleanup()
  vi.unstubAllGlobals()
})

it('finds chats, people and messages with one field', async () => {
  const hit = { chat: 'c1', message: 'dev-bob/1', position: 7, author: who('bob'), sent_at: '2022-05-01T10:00:00Z', parts: [{ text: 'a carousel' }] }
  const chats = [chat({ title: 'Carpool', members: [member('alice'), member('bob'), member('carol')] })]
  const { session } = withApi({ search: async () => ({ hits: [hit] }) }, <ListSearch focusCount={0}>the list</ListSearch>, chats)
  const showMessage = vi.spyOn(session, 'showMessage').mockReturnValue()
  const field = screen.getByRole('searchbox')
  fireEvent.change(field, { target: { value: 'car' } })
  fireEvent.click(within(await screen.findByRole('group', { name: 'Messages' })).getByRole('button'))
  expect(showMessage).toHaveBeenCalledWith('c1', 'dev-bob/1', 7)
  expect(screen.getByRole('group', { name: 'Chats' }).textContent).toContain('Carpool')
  expect(screen.getByRole('group', { name: 'People' }).textContent).toContain('carol')
  expect(screen.queryByText('the list')).toBeNull()
  fireEvent.keyDown(field, { key: 'Escape' })
  screen.getByText('the list')
})

it('offers notifications at the first incoming message, before any other hint, and also after a reply', async () => {
  vi.stubGlobal('Notification', { permission: 'default' })
  const { session } = withApi({}, <NotifyHint>another hint</NotifyHint>)
  screen.getByText('another hint')
  session.store.dispatch(live({ type: 'message', message: message('bob', 1) }))
  await screen.findByText('Get notified about new messages?')
  session.store.dispatch(live({ type: 'message', message: message('alice', 1) }))
  act(() => session.toast('redraws at once'))
  expect(screen.queryByText('another hint')).toBeNull()
  fireEvent.click(screen.getByRole('button', { name: 'Not now' }))
  screen.getByText('another hint')
})

it('keeps a chat’s colour when others are added', () => {
  const shown = chat({ id: 'z' })
  const { session, container } = withApi({}, <Colours><ChatFace chat={shown} /></Colours>, [shown])
  const before = container.innerHTML
  act(() => session.store.dispatch({ type: 'chat', asOf: 0, at: 0, chat: chat({ id: 'b' }) })) // the same hash as "z"
  expect(container.innerHTML).toBe(before)
})

it('keeps a person’s colour when somebody joins, also after a reload', () => {
  const [alice, newcomer] = [member('alice', { account: 'z' }), member('bob', { account: 'b' })] // the same hash
  const face = <Colours><Avatar account="z" name="alice" /></Colours>
  const { session, container } = withApi({}, face, [chat({ members: [alice] })])
  const before = container.innerHTML
  const joined = chat({ members: [newcomer, alice] })
  act(() => session.store.dispatch({ type: 'chat', asOf: 0, at: 0, chat: joined }))
  expect(container.innerHTML).toBe(before)
  cleanup()
  expect(withApi({}, face, [joined]).container.innerHTML).toBe(before)
})

it.each([false, true])('marks a draft unless its chat is open: %s', (selected) => {
  const { session, container, draw } = withApi({}, null, [chat({ desk: { ...chat().desk, draft: 'half a thought' } })])
  draw(Object.values(session.store.get().rooms).map((room) => <ChatListItem key={room.chat.id} room={room} selected={selected} />))
  expect(container.textContent.includes('Draft: half a thought')).toBe(!selected)
})

it.each([['hello', 'Not sent: hello'], ['', 'Not sent']])('previews a refused message with the text "%s"', (text, preview) => {
  const { session, container, draw } = withApi({}, null, [chat()])
  const refused = { key: 'k', text, files: 1, at: new Date().toISOString(), sending: false, problem: unreachable() }
  draw(Object.values(session.store.get().rooms).map((room) => <ChatListItem key={room.chat.id} room={{ ...room, outbox: [refused] }} selected={false} />))
  expect(container.textContent).toContain(`${preview}3 of 3 online`)
})
