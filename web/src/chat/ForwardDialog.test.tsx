import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { ChatFile } from '../api/types'
import { draw } from '../testing/draw'
import { chat, member, message, node } from '../testing/samples'
import { ForwardDialog } from './ForwardDialog'

afterEach(cleanup)

const MAIL_LIMIT = 2 * 1024 ** 2
const fileOf = (type: string, size: number): ChatFile => ({ id: 'f1', name: 'pond', type, size, here: true, copies: 1 })

function openWith(file: ChatFile) {
  const byMail = chat({ id: 'c2', title: 'Geese', members: [member('alice'), member('bob', { online: false, browser: true, mail_limit: MAIL_LIMIT })] })
  draw(<ForwardDialog messages={[message('bob', 1, { files: [file] })]} onClose={() => undefined} />, { type: 'opened', node, chats: [chat(), byMail], asOf: 0, at: 0 })
}

const toggleGeese = () => fireEvent.click(screen.getByRole('option', { name: /Geese/u }))

it('names who would not get a large file, while their chat is chosen', () => {
  openWith(fileOf('application/pdf', MAIL_LIMIT + 1))
  expect(screen.queryByText(/Too large/u)).toBeNull()
  toggleGeese()
  expect(screen.getByText(/Too large for the mailbox/u).textContent).toMatch(/It won’t reach .?bob.? in a browser/u)
  toggleGeese()
  expect(screen.queryByText(/Too large/u)).toBeNull()
})

it.each([['application/pdf', MAIL_LIMIT], ['image/jpeg', MAIL_LIMIT + 1]])('does not warn of %s with %d bytes, which travels by mail', (type, size) => {
  openWith(fileOf(type, size))
  toggleGeese()
  expect(screen.queryByText(/Too large/u)).toBeNull()
})

it('offers a group that has started anew only as the new one', () => {
  const chats = [chat({ id: 'c1', title: 'Geese', successor: 'c2' }), chat({ id: 'c2', title: 'Geese' })]
  draw(<ForwardDialog messages={[message('bob', 1)]} onClose={() => undefined} />, { type: 'opened', node, chats, asOf: 0, at: 0 })
  expect(screen.getAllByRole('option', { name: /Geese/u })).toHaveLength(1)
})
