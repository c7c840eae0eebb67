import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { totalUnread } from '../state/state'
import { timeline } from '../state/timeline'
import { draw } from '../testing/draw'
import { after, chat, live, loaded, roomOf, settled } from '../testing/samples'
import { preloadParts } from '../ui/later'
import { Banners } from './Banners'

beforeAll(preloadParts)
afterEach(cleanup)

const request = chat({ request: { account: 'acc-bob', name: 'bob' } })

function open() {
  const drawn = draw(<></>)
  const api = { accept: vi.fn(() => Promise.resolve()), setBlocked: vi.fn(() => Promise.resolve([])), deleteChat: vi.fn(() => Promise.resolve()) }
  Object.defineProperty(drawn.session, 'api', { get: () => api })
  drawn.draw(<Banners chat={request} />)
  return api
}

it('accepts a request', () => {
  const api = open()
  fireEvent.click(screen.getByRole('button', { name: 'Accept' }))
  expect(api.accept).toHaveBeenCalledWith('c1')
})

it('blocks who sent a request and deletes it, after asking', async () => {
  const api = open()
  fireEvent.click(screen.getByRole('button', { name: 'Block' }))
  const confirm = await screen.findByRole('button', { name: 'Block and delete' })
  expect(api.setBlocked).not.toHaveBeenCalled()
  fireEvent.click(confirm)
  await waitFor(() => expect(api.deleteChat).toHaveBeenCalledWith('c1'))
  expect(api.setBlocked).toHaveBeenCalledWith('acc-bob', true)
})

it('does not count the messages of a request as unread', () => {
  const news = live({ type: 'settled', messages: [settled('bob', 1, 1)] })
  expect([totalUnread(after(chat(), news)), totalUnread(after(request, news))]).toEqual([1, 0])
})

it('shows no trace of what a blocked person wrote', () => {
  const discarded = { ...settled('bob', 2, 2), text: '', deleted: true, discarded: true }
  const before = after(chat({ position: 1 }), loaded(settled('bob', 1, 1)))
  const state = after(chat({ position: 1 }), loaded(settled('bob', 1, 1)), live({ type: 'settled', messages: [discarded] }))
  const room = roomOf(state)
  expect(timeline(room, () => false)).toEqual(timeline(roomOf(before), () => false))
  expect([room.last?.position, room.lastActivity, totalUnread(state)]).toEqual([1, roomOf(before).lastActivity, 0])
})
