import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Import, NewImport, PausedImport } from '../api/imports'
import { withApi } from '../testing/withApi'
import { chat } from '../testing/samples'
import { ImportDialog } from './ImportDialog'
import { looksLikeExport } from './kinds'
import { announcePause, PausedImportDialog } from './paused'

afterEach(cleanup)

const AT = '2021-04-03T10:00:00Z'
const past: Import = {
  id: 'i1', source: 'whatsapp', messages: 1000, people: ['Mum'], authors: [{ name: 'Mum', messages: 1000 }], first: AT, last: AT, files: 0, missing: 0, skipped: 0,
  by: { device: 'dev-bob', account: 'acc-bob', name: 'bob' }, message: 'dev-bob/1',
}
const press = (name: string | RegExp) => fireEvent.click(screen.getByText(name, { selector: 'button' }))

it.each([
  ['WhatsApp Chat with Mum.zip', '', true],
  ['result.json', '{}', true],
  ['a.txt', '03/04/21, 9:05\u202FPM - Mum: hello', true],
  ['a.txt', '\u200E[03.04.21, 09:05:00] Mum: hello', true],
  ['a.txt', '۱۴۰۰/۱/۱۴،\u200F ۹:۰۵ - مامان: سلام', true],
  ['a.zip', 'PK _chat.txt', true],
  ['a.zip', 'PK chat.html', true],
  ['a.jsonl', '{"demes_minutes":3,', true],
  ['a.html', '<!doctype html>', false],
  ['a.zip', 'PK notes.txt', false],
  ['a.txt', 'Milk, 2 eggs', false],
  ['package.json', '{}', false],
])('tells whether %s with %j looks like an export', async (name, content, does) => {
  expect(await looksLikeExport(new File([content], name))).toBe(does)
})

const routes = { status: async () => ({ running: [] }), discardPaused: vi.fn(async () => undefined) }

function drop(add: (how: NewImport, signal: AbortSignal) => Promise<Import>, into = chat()) {
  const imports = { ...routes, add: (_chat: string, _file: File, how: NewImport, _progress: unknown, signal: AbortSignal) => add(how, signal) }
  withApi({ imports }, <ImportDialog chat={into} dropped={{ file: new File(['x'], '_chat.txt'), onSend: vi.fn() }} open onClose={vi.fn()} />)
  press('Import a chat')
}

it('imports ambiguous dates only in the order that the user has chosen', async () => {
  const add = vi.fn((_how: NewImport) => Promise.resolve<Import>({ ...past, dates: [{ order: 'dmy', first: AT, last: AT }, { order: 'mdy', first: AT, last: AT }] }))
  drop(add)
  fireEvent.click(await screen.findByText('Import'))
  screen.getByText(/^Still needed: .?Which dates are right/u)
  fireEvent.click(screen.getByLabelText(/Month, day, year/u))
  fireEvent.click(screen.getByRole('button', { name: 'Who is who' }))
  fireEvent.change(screen.getByLabelText(/^Mum/u), { target: { value: 'acc-carol' } })
  press('Import')
  expect(add.mock.calls.map(([how]) => how)).toEqual([{ dryRun: true }, { dates: 'mdy', members: new Map([['Mum', 'acc-carol']]), share: false }])
})

it('asks for one chat of an account, shows what is left out, and preselects for a founder who is alone', async () => {
  const alone = chat()
  alone.members = alone.members.filter(({ device }) => device === alone.me)
  const { name = '', account = '' } = alone.members[0] ?? {}
  const one: Import = {
    ...past, authors: [{ name: name.toUpperCase(), messages: 999 }, { name: 'Mum', messages: 1 }], skipped: 1, left_out: [{ reason: 'notice', count: 1, lines: [{ number: 1, text: 'Mum left' }] }],
  }
  const add = vi.fn((how: NewImport) => Promise.resolve(how.from === undefined ? { ...past, chats: [{ title: 'Work', messages: 2 }, { title: 'Trip', messages: 1 }] } : one))
  drop(add, alone)
  fireEvent.change(await screen.findByLabelText(/^Which chat/u), { target: { value: 'Trip' } })
  press('Next')
  fireEvent.click(await screen.findByRole('button', { name: 'Details, and what is left out' }))
  fireEvent.click(screen.getByRole('button', { name: 'Left out: Lines of the messenger itself (1)' }))
  screen.getByText('Mum left')
  press('Import')
  expect(add.mock.calls.at(-1)?.[0]).toEqual({ from: 'Trip', members: new Map([[name.toUpperCase(), account]]), share: true })
})

it('cancels an upload without an error', async () => {
  drop((_how, signal) => new Promise((_, fail) => signal.addEventListener('abort', () => fail(new Error('aborted')))))
  press('Cancel')
  await waitFor(() => screen.getByText('Send as a file'))
  expect(screen.queryByRole('alert')).toBeNull()
})

it('names the files that no message names', async () => {
  drop(async () => ({ ...past, unused: { count: 1, size: 2000, files: [{ name: 'lake.jpg', size: 2000, type: '' }] } }))
  fireEvent.click(await screen.findByRole('button', { name: /belong to no message: 1/u }))
  expect(screen.getByText('lake.jpg')).toBeDefined()
})

it('leaves nothing of an import that is cancelled, and only pauses one whose dialog closes', async () => {
  const add = (how: NewImport, signal: AbortSignal) =>
    (how.dryRun === true ? Promise.resolve(past) : new Promise<Import>((_, fail) => signal.addEventListener('abort', () => fail(new Error('aborted')))))
  routes.discardPaused.mockClear()
  drop(add)
  fireEvent.click(await screen.findByText('Import'))
  cleanup()
  drop(add)
  fireEvent.click(await screen.findByText('Import'))
  expect(routes.discardPaused).not.toHaveBeenCalled()
  fireEvent.click(screen.getByRole('button', { name: 'Cancel' }))
  await waitFor(() => expect(routes.discardPaused).toHaveBeenCalledOnce())
})

it.each([
  ['the same file, with the earlier choices', 'x', { dates: 'mdy', members: new Map([['Mum', 'acc-carol']]), share: true }],
  ['another file only after a look at it', 'xy', { dryRun: true }],
])('resumes with %s', async (_, content, how) => {
  const paused: PausedImport = { chat: chat().id, name: '_chat.txt', size: 1, dates: 'mdy', members: { Mum: 'acc-carol' }, share: true, stored: 0 }
  const add = vi.fn(async (_chat: string, _file: File, _how: NewImport) => past)
  withApi({ imports: { add, status: async () => ({ running: [], paused }) } }, <PausedImportDialog />)
  await screen.findByText(/is paused\.$/u)
  fireEvent.change(document.querySelector('input[type=file]') ?? document, { target: { files: [new File([content], '_chat.txt')] } })
  expect(add.mock.calls.map((call) => call[2])).toEqual([how])
})

it('announces a pause once the node has stopped the import', async () => {
  const { id } = chat()
  const status = vi.fn().mockResolvedValueOnce({ running: [{ chat: id }] }).mockResolvedValue({ running: [], paused: { chat: id } })
  const { session } = withApi({ imports: { status } }, <></>)
  const toast = vi.spyOn(session, 'toast')
  await announcePause(session, id)
  expect(toast).not.toHaveBeenCalled()
  await waitFor(() => expect(toast).toHaveBeenCalledWith(expect.stringMatching(/is paused\.$/u)))
})
