import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Desk } from '../api/types'
import { draw } from '../testing/draw'
import { chat } from '../testing/samples'
import { ChatMenu } from './ChatMenu'

afterEach(cleanup)
afterEach(() => vi.useRealTimers())

async function open(desk: Partial<Desk> = {}) {
  const drawn = draw(<></>)
  const api = { setDesk: vi.fn((_chat: string, _change: object) => Promise.resolve()) }
  Object.defineProperty(drawn.session, 'api', { get: () => api })
  drawn.draw(<ChatMenu chat={chat({ desk: { unread: 0, read_position: 0, notify: 'mentions', ...desk } })} />)
  fireEvent.click(screen.getByRole('button', { name: 'More' }))
  await screen.findByRole('menu')
  return api.setDesk
}

const enter = (name: string) => fireEvent.click(screen.getByRole('menuitem', { name }))
const choose = (name: string) => fireEvent.click(screen.getByRole('menuitemradio', { name }))

it('mutes a chat for some hours', async () => {
  const setDesk = await open()
  enter('Notifications')
  expect(screen.getByRole('menuitemradio', { checked: true }).textContent).toBe('Only when I’m mentioned')
  const before = Date.now()
  choose('Mute for 8 hours')
  const change = setDesk.mock.calls[0]?.[1] as { muted_until: string }
  expect(Object.keys(change)).toEqual(['muted_until'])
  expect(Math.round((Date.parse(change.muted_until) - before) / 3_600_000)).toBe(8)
})

it('says until when a chat is muted, and ends that with another choice', async () => {
  vi.setSystemTime(new Date(2026, 10, 22, 12)) // a time after midnight would name its day
  const setDesk = await open({ muted_until: new Date(Date.now() + 60_000).toISOString() })
  enter('Notifications')
  expect(screen.getByRole('menuitemradio', { checked: true }).textContent).toMatch(/^Muted until \d/)
  choose('All messages')
  expect(setDesk).toHaveBeenCalledWith('c1', { notify: 'all', muted_until: '1970-01-01T00:00:00.000Z' })
})

it('pins and archives', async () => {
  const setDesk = await open({ archived: true })
  fireEvent.click(screen.getByRole('menuitem', { name: 'Unarchive' }))
  expect(setDesk).toHaveBeenCalledWith('c1', { archived: false })
})

it.each(['left', 'removed'] as const)('offers to save a chat in the phase %s', async (phase) => {
  draw(<ChatMenu chat={chat({ phase })} />)
  fireEvent.click(screen.getByRole('button', { name: 'More' }))
  fireEvent.click(await screen.findByRole('menuitem', { name: 'Manage chat' }))
  expect(await screen.findByRole('menuitem', { name: 'Save as a file' })).toBeTruthy()
})

it('is short, has nothing red at first, and leads into a group and out of it by arrows', async () => {
  await open()
  expect(document.querySelectorAll('[role^=menuitem]').length).toBeLessThan(10)
  expect(document.querySelector('.menu-danger')).toBeNull()
  fireEvent.keyDown(screen.getByRole('menuitem', { name: 'Manage chat' }), { key: 'ArrowRight' })
  await waitFor(() => expect(document.activeElement?.textContent).toBe('Save as a file'))
  fireEvent.keyDown(screen.getByRole('menuitem', { name: 'Delete chat' }), { key: 'ArrowLeft' })
  await waitFor(() => expect(document.activeElement?.textContent).toBe('Manage chat'))
})
