import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { chat, member } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { AdminHint } from './AdminHint'

afterEach(cleanup)

const group = chat({ members: [member('alice', { role: 'founder' }), member('bob'), member('carol', { blocked: true })] })

it('makes an admin of one of the other people who are not blocked', async () => {
  const setRole = vi.fn<() => Promise<void>>().mockResolvedValue()
  withApi({ setRole }, <AdminHint chat={group} names={new Map()} />)
  fireEvent.click(screen.getByRole('button', { name: 'Choose a second admin…' }))
  fireEvent.click(await screen.findByRole('button', { name: /an admin$/u }))
  expect(setRole.mock.calls).toEqual([['c1', 'acc-bob', 'admin']])
})

it('tells the node that the user has declined', () => {
  const setDesk = vi.fn<() => Promise<void>>().mockResolvedValue()
  withApi({ setDesk }, <AdminHint chat={group} names={new Map()} />)
  fireEvent.click(screen.getByRole('button', { name: 'No, thanks' }))
  expect(setDesk.mock.calls).toEqual([['c1', { admin_asked: true }]])
})
