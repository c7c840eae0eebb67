import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Chat, Hit, SearchQuery, Skipped } from '../api/types'
import { ONE_COLUMN } from '../ui/useMedia'
import { draw } from '../testing/draw'
import { chat, node, who } from '../testing/samples'
import { Search } from './Search'

afterEach(() => {
  cleanup()
  vi.unstubAllGlobals()
})

const hit = (seq: number, text: string): Hit => ({
  chat: 'c1', message: `dev-bob/${seq}`, position: seq, author: who('bob'), sent_at: '2026-11-22T10:00:00Z',
  snippet: text, parts: [{ text: 'we ' }, { text, found: true }],
})

/** A node with so many hits, the newest first. */
const nodeWith = (count: number) => async ({ limit = 0 }: SearchQuery) => Array.from({ length: Math.min(count, limit) }, (_, n) => hit(count - n, 'dinner'))

function show(search: (query: SearchQuery) => Promise<Hit[]>, skipped: () => Skipped[] = () => []) {
  const onClose = vi.fn()
  const drawn = draw(<Search asked={0} onClose={onClose} />, { type: 'opened', node, chats: [chat()], asOf: 0, at: 0 }, { type: 'selected', chat: 'c1' })
  Object.defineProperty(drawn.session, 'api', { value: { search: async (query: SearchQuery) => ({ hits: await search(query), skipped: skipped() }) } })
  const ask = (asked: number) => drawn.draw(<Search asked={asked} onClose={onClose} />)
  ask(1)
  return { ...drawn, onClose, ask, shown: () => drawn.session.store.get().wanted?.position }
}

const field = () => screen.getByRole<HTMLInputElement>('combobox', { name: 'Words in a message' })
const type = (value: string) => fireEvent.change(field(), { target: { value } })
const click = (name: string) => fireEvent.click(screen.getByRole('button', { name }))

it('shows what was found, jumps to it with the keyboard, and stays open', async () => {
  const search = vi.fn<(query: SearchQuery) => Promise<Hit[]>>(async () => [hit(7, 'dinner'), hit(3, 'dinners')])
  const { session, onClose } = show(search)
  type('dinner')
  await screen.findByText('2 messages found')
  expect(search.mock.calls).toEqual([[{ q: 'dinner', chat: 'c1', limit: 51 }]])
  expect(screen.getAllByRole('option', { name: /dinner/u })[0]?.querySelector('mark')?.textContent).toBe('dinner')
  fireEvent.keyDown(field(), { key: 'ArrowDown' })
  fireEvent.keyDown(field(), { key: 'Enter' })
  expect(session.store.get().wanted).toEqual({ chat: 'c1', message: 'dev-bob/3', position: 3 })
  screen.getByText('2 of 2')
  expect(onClose).not.toHaveBeenCalled()
})

it('keeps its filters out of the way, narrows the search, and says when nothing fits', async () => {
  const search = vi.fn<(query: SearchQuery) => Promise<Hit[]>>(async () => [])
  show(search)
  expect(screen.queryByLabelText('Written by')).toBeNull()
  click('Filters')
  fireEvent.change(screen.getByRole('combobox', { name: 'Search in' }), { target: { value: 'true' } })
  fireEvent.change(screen.getByRole('combobox', { name: 'Written by' }), { target: { value: 'acc-bob' } })
  await screen.findByText('No messages found.')
  expect(search).toHaveBeenCalledWith({ q: '', from: 'acc-bob', limit: 51 })
  fireEvent.change(screen.getByLabelText('Until'), { target: { value: '2026-12-01' } })
  fireEvent.click(screen.getByRole('checkbox', { name: 'With files' }))
  await waitFor(() => expect(search).toHaveBeenCalledWith({ q: '', from: 'acc-bob', files: true, before: new Date('2026-12-02T00:00').toISOString(), limit: 51 }))
  screen.getByText('Filters (4)')
})

it('shows no limit as a total, and loads the rest', async () => {
  show(nodeWith(100))
  type('dinner')
  await screen.findByText('More than 50 messages found')
  fireEvent.click(screen.getByText('More results'))
  await screen.findByText('100 messages found')
  expect(screen.queryByText('More results')).toBeNull()
})

it('steps through the hits, also past the first page', async () => {
  const { shown } = show(nodeWith(60))
  type('dinner')
  await screen.findByText('More than 50 messages found')
  fireEvent.keyDown(document.body, { key: 'F3' })
  expect(shown()).toBe(60)
  screen.getByText('1 of more than 50')
  fireEvent.click(document.querySelectorAll('.search-hit')[49] as Element)
  await screen.findByText('50 of 60')
  fireEvent.click(screen.getByLabelText('Next result'))
  expect(shown()).toBe(10)
  fireEvent.click(screen.getByLabelText('Previous result'))
  expect(shown()).toBe(11)
})

it('has its query again when it opens again', async () => {
  const { ask, onClose } = show(nodeWith(2))
  type('dinner')
  fireEvent.keyDown(field(), { key: 'Escape' })
  expect(onClose).toHaveBeenCalled()
  ask(0)
  expect(screen.queryByRole('combobox')).toBeNull()
  ask(1)
  expect([field().value, document.activeElement]).toEqual(['dinner', field()])
  await screen.findByText('2 messages found')
})

it('gives way to a hit on a phone, and leaves a bar that steps on', async () => {
  vi.stubGlobal('matchMedia', (query: string) => Object.assign(new EventTarget(), { matches: query === ONE_COLUMN }))
  const { shown } = show(nodeWith(3))
  type('dinner')
  await screen.findByText('3 messages found')
  fireEvent.keyDown(field(), { key: 'Enter' })
  await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
  click('Next result')
  expect(shown()).toBe(2)
  click('Show all results')
  expect(field().value).toBe('dinner')
})

const slow = { code: 'slow', title: 'The node did not finish in time', detail: '' }

it('does not say that nothing was found if an import was left out', async () => {
  show(async () => [], () => [{ chat: 'c1', import: 'i1', problem: slow }])
  type('dinner')
  expect((await screen.findByText(/An import of .* is left out/u)).parentElement?.textContent).toContain(slow.title)
  expect(screen.queryByText('No messages found.')).toBeNull()
})

it('shows the progress while many new messages are being indexed', async () => {
  let skipped: Skipped[] = [{ chat: '', problem: { code: 'indexing', title: 'The search is being prepared', detail: '900 messages are left.' } }]
  show(async () => [], () => skipped)
  type('dinner')
  await screen.findByText('The search is being prepared. 900 messages are left.')
  skipped = []
  await screen.findByText('No messages found.')
})

it('says that a chat is catching up, and searches again when it has', async () => {
  let hits: Hit[] = []
  const { session } = show(async () => hits)
  const update = (more: Partial<Chat>) => act(() => session.store.dispatch({ type: 'chat', chat: chat(more), asOf: 0, at: 0 }))
  update({ catching_up: { done: 10, total: 3000 } })
  type('dinner')
  await screen.findByText(/Catching up: 10 of 3,?000/u)
  hits = [hit(7, 'dinner')]
  update({})
  await screen.findByText('1 message found')
  expect(screen.queryByText(/Catching up/u)).toBeNull()
})

it('keeps its hits while the node is down, and searches again after its restart', async () => {
  const search = vi.fn(async () => [hit(7, 'dinner')])
  const { session } = show(search)
  act(() => session.store.dispatch({ type: 'connection', to: 'open', at: 0 }))
  type('dinner')
  await screen.findByText('1 message found')
  search.mockRejectedValue(new Error('the node has stopped'))
  vi.useFakeTimers()
  act(() => session.store.dispatch({ type: 'connection', to: 'lost', at: 0 }))
  await act(() => vi.advanceTimersByTimeAsync(1_000))
  vi.useRealTimers()
  expect(screen.queryByText('1 message found')).not.toBeNull()
  search.mockResolvedValue([hit(8, 'dinner'), hit(7, 'dinner')])
  act(() => session.store.dispatch({ type: 'live', event: { type: 'hello', run: 'another', seq: 0 }, at: 0 }))
  await screen.findByText('2 messages found')
})

it('asks again while an import is being indexed, and only then says that nothing was found', async () => {
  let skipped: Skipped[] = [{ chat: 'c1', import: 'i1', problem: { ...slow, code: 'indexing' } }]
  show(async () => [], () => skipped)
  type('dinner')
  await screen.findByText('Searching…')
  skipped = []
  await screen.findByText('No messages found.')
})
