import { cleanup, fireEvent, screen, within } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { Chat } from '../api/types'
import { ChatScreen } from '../chat/ChatScreen'
import type { HostChange } from '../state/host'
import { chat, member, settled, who } from '../testing/samples'
import { withApi } from '../testing/withApi'

afterEach(cleanup)

const change = (more: Partial<HostChange>): HostChange =>
  ({ id: JSON.stringify(more), at: '2026-11-22T12:00:00Z', after_position: 1, host: who('bob'), previous: who('carol'), cause: 'lost', ...more })

/** Shows a chat with two messages, as after a reload: the page has seen no event. */
function show(more: Partial<Chat>) {
  const silentApi = new Proxy({}, { get: () => () => new Promise(() => undefined) })
  const { session, draw } = withApi(silentApi, null, [chat(more)])
  session.store.dispatch({ type: 'connection', to: 'open', at: 0 })
  const messages = [settled('bob', 1, 1), settled('bob', 2, 2)]
  draw(Object.values(session.store.get().rooms).map((room) => <ChatScreen key={room.chat.id} room={{ ...room, messages, loaded: true }} onSearch={() => undefined} />))
}

const lines = () => [...screen.getByRole('log').querySelectorAll('.host-line')].map((line) => line.textContent)

it.each<[Partial<HostChange>, string]>([
  [{ cause: 'started', previous: undefined, merit: 'best', score_ms: 12 }, 'bob became the host, with the best connection to everyone. Total delay to all: 12'],
  [{ cause: 'started', previous: undefined, merit: 'close', host: who('alice') }, 'You became the host: nobody had a clearly better connection.'],
  [{ merit: 'best' }, 'carol stopped answering. bob took over as host, with the best connection among the rest.'],
  [{ previous: who('alice') }, 'Your device stopped answering. bob took over as host.'],
  [{ cause: 'outranked', merit: 'best' }, 'carol handed over. bob became the host, with the best connection to everyone.'],
  [{ cause: 'unknown' }, 'carol was the host. bob took over as host.'],
])('says who hosts and why: %j', (more, words) => {
  show({ host_changes: [change(more)] })
  expect(lines()).toEqual([expect.stringContaining(words)])
  expect(document.querySelector('.host-line ~ .message')?.getAttribute('data-position')).toBe('2')
})

it('names only the last three hosts between two messages, and all behind the crown', async () => {
  show({ host_changes: ['a', 'b', 'c', 'd'].map((id) => change({ id })) })
  expect(lines()).toHaveLength(3)
  fireEvent.click(screen.getByRole('button', { name: 'You host' }))
  const dialog = within(await screen.findByRole('dialog'))
  dialog.getByRole('img', { name: /alice is the host/ })
  expect(dialog.getAllByRole('listitem')).toHaveLength(4)
})

it.each<[string, Partial<Chat>]>([
  ['between one person’s devices', { members: [member('alice'), member('bob'), member('bob', { device: 'dev-carol' })] }],
  ['in a chat of two', { untitled: true, members: [member('alice'), member('bob')] }],
  ['in cleared history', { cleared: 2 }],
])('has no line for a change %s', (_, more) => {
  show({ ...more, host_changes: [change({})] })
  expect(lines()).toEqual([])
})

it.each<[Partial<Chat>, string]>([
  [{ waiting_for: ['bob', 'dave'], waiting_count: 1 }, 'No host until bob or dave returns'],
  [{ waiting_for: ['bob', 'dave'], waiting_count: 2 }, 'No host until bob and dave return'],
  [{ waiting_for: ['bob', 'cy', 'dave'], waiting_count: 2 }, 'No host until 2 of bob, cy, and dave return'],
  [{ waiting_for: ['bob'], waiting_count: 1, decides_by_mail: true }, 'No host'],
  [{}, 'Choosing a host…'],
])('says in the bar whom a chat without a host waits for: %j', (more, words) => {
  show({ host: null, mode: 'provisional', ...more })
  expect(document.querySelector('.bar-host')?.textContent).toBe(words)
})
