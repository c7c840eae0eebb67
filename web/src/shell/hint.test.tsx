import { act, cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Join } from '../api/types'
import { chat, member } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { mayBeEvicted } from '../webapp/persistence'
import { ChatList } from './ChatList'

vi.mock('../ui/reload')

afterEach(() => {
  cleanup()
  vi.unstubAllGlobals()
  localStorage.clear()
  mayBeEvicted.set(false)
  document.head.innerHTML = ''
})

const waiting: Join = { join: 'j1', chat: 'c2', title: 'Geese', state: 'connecting', tried: [], notifies: true }
const refused: Join = { join: 'j2', state: 'refused', mailbox: true, tried: [], problem: { code: 'refused', title: 'Not let in', detail: '' } }

/** Shows the list of a browser app that could offer notifications. */
function showList(account: object = {}) {
  document.head.innerHTML = '<meta name="demes-webapp" content="{}">'
  const registration = { pushManager: { getSubscription: async () => null } }
  vi.stubGlobal('navigator', { userAgent: 'A phone', serviceWorker: { ready: Promise.resolve(registration), getRegistration: async () => registration } })
  vi.stubGlobal('PushManager', Object)
  vi.stubGlobal('Notification', { permission: 'default' })
  const api = { account: async () => account, lock: async () => ({}), devices: async () => ({ devices: [] }), wake: { get: async () => ({ on: false, key: 'AQID' }) } }
  const drawn = withApi(api, <ChatList focusCount={0} onOpen={() => undefined} />, [chat({ members: [member('alice'), member('bob')] })])
  act(() => drawn.session.store.dispatch({ type: 'connection', to: 'open', at: 0 }))
  return drawn
}

const isOnlyHint = (text: RegExp) => waitFor(() => {
  expect([...document.querySelectorAll('.list-hint, .words-hint, .join-notice, .list > .returning-list, .me .returning-list')].map((hint) => hint.textContent)).toEqual([expect.stringMatching(text)])
}, { timeout: 20_000 })

it('shows one hint at a time, and the warnings before the offers', async () => {
  mayBeEvicted.set(true)
  const { session } = showList({ backup_failed: true })
  act(() => session.store.dispatch({ type: 'joins', joins: [waiting, refused] }))
  act(() => session.store.dispatch({ type: 'returning', joins: [waiting] }))
  await isOnlyHint(/Your last backup failed/)
  fireEvent.click(screen.getByRole('button', { name: 'Not now' }))
  await isOnlyHint(/This browser may delete your chats/)
  fireEvent.click(screen.getByRole('button', { name: 'Dismiss' }))
  await isOnlyHint(/Could not join/)
  act(() => session.store.dispatch({ type: 'joins', joins: [waiting] }))
  await isOnlyHint(/Get notified about new messages/)
  const rows = within(document.querySelector('.list-chats') as HTMLElement)
  await rows.findByRole('region', { name: 'Rejoining your chats' })
  await rows.findByRole('region', { name: 'Waiting to join' })
})

it('lets a removed phone start again, and names no command', async () => {
  showList({ revoked: true })
  await isOnlyHint(/gets no new ones\.Start again$/)
  fireEvent.click(screen.getByRole('button', { name: 'Start again' }))
  const confirm = await screen.findByRole('button', { name: 'Delete and start again' })
  expect(localStorage.getItem('erase')).toBeNull()
  fireEvent.click(confirm)
  expect(localStorage.getItem('erase')).not.toBeNull()
})
