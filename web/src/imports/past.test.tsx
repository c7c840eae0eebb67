import { act, cleanup, fireEvent, screen, within } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { Import, PastPage, PastRange } from '../api/imports'
import type { Message } from '../api/types'
import { ChatScreen } from '../chat/ChatScreen'
import { ClearDialog } from '../chat/ClearDialog'
import { HistoryChoice } from '../members/HistoryChoice'
import { useStore } from '../state/context'
import { selectedRoom, WINDOW_LIMIT } from '../state/state'
import { draw } from '../testing/draw'
import { chat, loaded, node, settled } from '../testing/samples'
import { formatDate } from '../text/time'
import { period } from './describe'
import { PastActions } from './PastActions'
import { extended } from './pastWindow'

afterEach(cleanup)

const AT = '2021-04-03T10:00:00Z'
const COUNT = 1000
const by = { device: 'dev-bob', account: 'acc-bob', name: 'bob' }
const one: Import = {
  id: 'i1', source: 'whatsapp', messages: COUNT, people: ['bob'], authors: [], first: AT, last: AT, files: 0, missing: 0, skipped: 0, by, message: 'dev-bob/2', last_message: `past/${COUNT}`,
}
const imported = (number: number): Message => ({
  id: `past/${number}`, chat: 'c1', position: null, author: { device: 'named-bob', name: 'bob' }, text: `<b>${number}</b>`, sent_at: AT, state: 'settled', held_by: 0, members: 0,
  imported: { import: 'i1', number, source: 'whatsapp', by },
})
const pageOf = (first: number, last: number): PastPage =>
  ({ messages: Array.from({ length: last - first + 1 }, (_, at) => imported(first + at)), has_older: first > 1, has_newer: last < COUNT, total: COUNT })

function Selected() {
  const room = useStore(selectedRoom)
  return room === null ? null : <ChatScreen room={room} onSearch={() => undefined} />
}

function show(...more: Message[]) {
  const drawn = draw(<></>, { type: 'opened', node, chats: [chat({ position: 1 + more.length })], asOf: 0, at: 0 }, loaded(settled('bob', 1, 1), ...more))
  const never = new Promise<PastPage>(() => undefined)
  const past = async (_chat: string, { around, before, after }: PastRange) => (around !== undefined ? pageOf(1, 3) : (before ?? after) === undefined ? pageOf(COUNT - 2, COUNT) : never)
  const routes: Record<string | symbol, unknown> = { message: async () => imported(2), stars: async () => ({ hits: [] }), imports: { list: async () => [one], past } }
  Object.defineProperty(drawn.session, 'api', { value: new Proxy(routes, { get: (_, name) => routes[name] ?? (() => never) }) })
  act(() => drawn.session.store.dispatch({ type: 'selected', chat: 'c1' }))
  drawn.draw(<Selected />)
  return drawn
}

it('shows imported messages as text in the rows of the chat, each with a mark, and offers nothing that needs a signed one', async () => {
  const { container } = show()
  await screen.findByText('Imported from WhatsApp by bob')
  const rows = [...container.querySelectorAll<HTMLElement>('article')]
  expect(rows.map((row) => within(row).queryByRole('img', { name: 'Imported' }) !== null)).toEqual([true, true, true, false])
  expect(container.querySelector('.bubble b')).toBeNull()
  const [first = container] = rows
  expect(first.querySelector('.person-link')).toBeNull()
  fireEvent.click(within(first).getByRole('button', { name: 'Message menu' }))
  const items = await screen.findAllByRole('menuitem')
  expect(items.map((item) => item.textContent?.replace(/[A-Z]$/u, '').trim())).toEqual(['Reply', 'Copy', 'Forward', 'Star', 'Select', 'Info'])
})

it('hides the present while it shows a distant part of the past', async () => {
  const { session } = show()
  await screen.findByText(`<b>${COUNT}</b>`)
  act(() => session.store.dispatch({ type: 'wanted', wanted: { chat: 'c1', message: 'past/2', position: null } }))
  await screen.findByText('<b>2</b>')
  expect(screen.queryByText('bob 1')).toBeNull()
  fireEvent.click(await screen.findByText('Latest messages'))
  await screen.findByText('bob 1')
  await screen.findByText(`<b>${COUNT}</b>`)
})

it('keeps a bounded window, and ignores a page for a place that the user has left', () => {
  const full = pageOf(COUNT - WINDOW_LIMIT + 1, COUNT)
  const older = pageOf(COUNT - WINDOW_LIMIT - 9, COUNT - WINDOW_LIMIT)
  const window = extended(full, older, 'older', `past/${COUNT - WINDOW_LIMIT + 1}`)
  expect(window.messages.length).toBeLessThanOrEqual(WINDOW_LIMIT)
  expect([window.messages[0], window.has_newer]).toEqual([older.messages[0], true])
  expect(extended(full, older, 'older', 'past/7')).toBe(full)
})

it('shows the message that has shared an import as a line without a menu', async () => {
  const files = [{ id: 'i1', name: 'a.zip', type: 'application/vnd.demes.import+zip', size: 1, here: true, copies: 1 }]
  const { container } = show({ ...settled('bob', 2, 2), files })
  const button = await screen.findByRole('button', { name: '1,000 imported messages' })
  await screen.findByText('Imported from WhatsApp by bob')
  expect([button.closest('article'), container.querySelectorAll('article').length]).toEqual([null, 4])
})

it('names the number of messages before they are erased, handed over, or shared under a timer', async () => {
  const drawn = show()
  const group = chat({ position: 40, settings: { ...chat().settings, disappear_after_s: 604_800 } })
  drawn.draw(<ClearDialog chat={group} open onClose={() => undefined} />)
  await screen.findByText('About 40 messages · 1,000 imported messages')
  drawn.draw(<HistoryChoice chat={{ ...group, settings: { ...group.settings, history: true } }} />)
  await screen.findByText('About 40 messages · 1,000 imported messages')
  const { message: _, ...unshared } = one
  drawn.draw(<PastActions chat={group} past={unshared} />)
  fireEvent.click(screen.getByRole('button', { name: 'Share' }))
  expect((await screen.findByRole('alert')).textContent).toMatch(/For the others, .*\(1,000\) disappear after .*You keep yours/u)
  expect(screen.getByText('People who join later get it only if they see earlier messages.')).toBeTruthy()
})

it('names the day of a chat that lasted one day only once', () => {
  expect(period(one)).toBe(formatDate(AT))
  expect(period({ first: AT, last: '2021-05-03T10:00:00Z' })).toContain(`${formatDate(AT)} to `)
})
