import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Import, NewImport } from '../api/imports'
import { withApi } from '../testing/withApi'
import { chat } from '../testing/samples'
import { ImportDialog } from './ImportDialog'
import { looksLikeExport } from './kinds'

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
  ['a.zip', 'PK notes.txt', false],
  ['a.txt', 'Milk, 2 eggs', false],
  ['package.json', '{}', false],
])('tells whether %s with %j looks like an export', async (name, content, does) => {
  expect(await looksLikeExport(new File([content], name))).toBe(does)
})

function drop(add: (how: NewImport, signal: AbortSignal) => Promise<Import>) {
  const imports = { add: (_chat: string, _file: File, how: NewImport, _progress: unknown, signal: AbortSignal) => add(how, signal) }
  withApi({ imports }, <ImportDialog chat={chat()} dropped={{ file: new File(['x'], '_chat.txt'), onSend: vi.fn() }} open onClose={vi.fn()} />)
  press('Import a chat')
}

it('imports ambiguous dates only in the order that the user has chosen', async () => {
  const add = vi.fn((_how: NewImport) => Promise.resolve<Import>({ ...past, dates: [{ order: 'dmy', first: AT, last: AT }, { order: 'mdy', first: AT, last: AT }] }))
  drop(add)
  expect((await screen.findByText<HTMLButtonElement>('Import')).disabled).toBe(true)
  fireEvent.click(screen.getByLabelText(/Month, day, year/u))
  fireEvent.change(screen.getByLabelText(/^Mum/u), { target: { value: 'acc-carol' } })
  press('Import')
  expect(add.mock.calls.map(([how]) => how)).toEqual([{ dryRun: true }, { dates: 'mdy', members: new Map([['Mum', 'acc-carol']]), share: false }])
})

it('cancels an upload without an error', async () => {
  drop((_how, signal) => new Promise((_, fail) => signal.addEventListener('abort', () => fail(new Error('aborted')))))
  press('Cancel')
  await waitFor(() => screen.getByText('Send as a file'))
  expect(screen.queryByRole('alert')).toBeNull()
})
