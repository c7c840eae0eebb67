import { act, cleanup, fireEvent, screen, within } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Chat } from '../api/types'
import { ChatScreen } from '../chat/ChatScreen'
import type { HostChange } from '../state/host'
import { chat, member, settled, who } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { HOST_NEWS_MS } from './HostNews'
import { noHostText } from './noHost'

afterEach(() => {
  cleanup()
  vi.useRealTimers()
})

const change = (more: Partial<HostChange>): HostChange =>
  ({ id: JSON.stringify(more), at: '2026-11-22T12:00:00Z', after_position: 1, host: who('bob'), previous: who('carol'), cause: 'lost', ...more })

/** Shows a chat with two messages, as after a reload: the page has seen no event. */
function show(more: Partial<Chat>) {
  const silentApi = new Proxy({}, { get: () => () => new Promise(() => undefined) })
  const { session, draw } = withApi(silentApi, null, [chat(more)])
  session.store.dispatch({ type: 'connection', to: 'open', at: 0 })
  const messages = [settled('bob', 1, 1), settled('bob', 2, 2)]
  const update = (next: Partial<Chat>) => draw(Object.values(session.store.get().rooms).map((room) => (
    <ChatScreen key={room.chat.id} room={{ ...room, chat: { ...room.chat, ...next }, messages, loaded: true }} onSearch={() => undefined} />
  )))
  update({})
  return update
}

const lines = () => [...screen.getByRole('log').querySelectorAll('.host-line')].map((line) => line.textContent)

it.each<[Partial<HostChange>, string]>([
  [{ cause: 'started', previous: undefined, merit: 'best', score_ms: 12 }, 'bob became the host, with the best connection to everyone. Total delay to all: 12'],
  [{ cause: 'started', previous: undefined, merit: 'close', host: who('alice') }, 'You became the host: nobody had a clearly better connection.'],
])('says who hosts and why: %j', (more, words) => {
  show({ host_changes: [change(more)] })
  expect(lines()).toEqual([expect.stringContaining(words)])
  expect(document.querySelector('.host-line ~ .message')?.getAttribute('data-position')).toBe('2')
})

const news = () => document.querySelector('.host-news')?.textContent.trim()
const takeover = (more: Partial<HostChange> = {}) => ({ host: who('bob'), host_changes: [change({ at: new Date().toISOString(), ...more })] })

it.each<[Partial<HostChange>, string]>([
  [{ merit: 'best' }, 'carol stopped answering. bob took over as host, with the best connection among the rest.'],
  [{ previous: who('alice') }, 'Your device stopped answering. bob took over as host.'],
  [{ cause: 'outranked', merit: 'best' }, 'carol handed over. bob became the host, with the best connection to everyone.'],
  [{ cause: 'unknown' }, 'carol was the host. bob took over as host.'],
])('announces a change for a moment: %j', (more, words) => {
  vi.useFakeTimers()
  show({})(takeover(more))
  expect([news(), lines()]).toEqual([words, []])
  act(() => void vi.advanceTimersByTime(HOST_NEWS_MS))
  expect(news()).toBe('')
})

it('announces no change that nobody has watched', () => {
  const update = show(takeover())
  expect(news()).toBe('')
  update(takeover({ at: '2020-01-01T00:00:00Z' }))
  expect(news()).toBe('')
})

it('has the record behind the crown, without hidden times', async () => {
  show({ host_changes: ['a', 'b', 'c', 'd'].map((id) => change({ id, time_hidden: id === 'a' })) })
  expect(lines()).toHaveLength(0)
  fireEvent.click(screen.getByRole('button', { name: 'You host' }))
  const dialog = within(await screen.findByRole('dialog'))
  dialog.getByRole('img', { name: /alice is the host/ })
  expect(dialog.getAllByRole('listitem')).toHaveLength(4)
  expect(document.querySelectorAll('.host-changes time')).toHaveLength(3)
})

it.each<[string, Partial<Chat>]>([
  ['between one person’s devices', { members: [member('alice'), member('bob'), member('bob', { device: 'dev-carol' })] }],
  ['in a chat of two', { untitled: true, members: [member('alice'), member('bob')] }],
])('announces no change %s', (_, more) => {
  show(more)(takeover())
  expect(news()).toBe('')
})

it('has no line in cleared history', () => {
  show({ cleared: 2, host_changes: [change({ cause: 'started' })] })
  expect(lines()).toEqual([])
})

it.each<[Partial<Chat>, string]>([
  [{ waiting_for: ['bob', 'dave'], waiting_count: 1 }, 'No host until bob or dave returns'],
  [{ waiting_for: ['bob', 'dave'], waiting_count: 2 }, 'No host until bob and dave return'],
  [{ waiting_for: ['bob', 'cy', 'dave'], waiting_count: 2 }, 'No host until 2 of bob, cy, and dave return'],
  [{ waiting_for: ['bob'], waiting_count: 1, decides_by_mail: true }, 'No host until bob returns'],
  [{}, 'Choosing a host…'],
])('says only behind the crown whom a chat without a host waits for: %j', (more, words) => {
  show({ host: null, mode: 'provisional', ...more })
  expect(document.querySelector('.bar-host')?.textContent).toBe('Who hosts this chat')
  expect(noHostText(chat({ mode: 'provisional', ...more }))).toBe(words)
})
