import { cleanup, screen } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { Change } from '../api/types'
import { PendingChanges } from '../chat/PendingChanges'
import { RoleTag } from '../members/RoleTag'
import { draw } from '../testing/draw'
import { chat, member } from '../testing/samples'
import { ChatSettings } from './ChatSettings'

afterEach(cleanup)

const change: Change = { id: '1', kind: 'admins_post', on: true, after_position: 0, at: '2026-01-01T10:00:00Z', by: member('bob') }
const waiting = chat({ mode: 'provisional', host: null, waiting_text: 'carol', pending_changes: [change], pending_settings: { ...chat().settings, disappear_after_s: 3600 } })

it.each([true, false])('shows a timer that waits (admin: %s)', (canEdit) => {
  draw(<ChatSettings chat={waiting} canEdit={canEdit} />)
  expect(screen.queryByText(/After 1 hour.*\(waiting\)/)).not.toBeNull()
})

it('shows a pending line without a time', () => {
  draw(<PendingChanges chat={waiting} names={new Map()} />)
  expect(document.body.textContent).toBe('bob let only admins post (waiting)')
})

it.each<[Partial<Change>, string]>([
  [{ kind: 'admins_invite' }, 'bob let only admins invite people'],
  [{ kind: 'admins_invite', on: false }, 'bob let everyone invite people'],
  [{ kind: 'copies', copies: 5 }, 'bob set the number of copies of large files to 5'],
])('words the line of %j', (setting, words) => {
  draw(<PendingChanges chat={{ ...waiting, pending_changes: [{ ...change, ...setting }] }} names={new Map()} />)
  expect(document.body.textContent).toBe(`${words} (waiting)`)
})

it('shows no pending line while a host is about to settle it', () => {
  draw(<PendingChanges chat={{ ...waiting, mode: 'settled' }} names={new Map()} />)
  expect(document.body.textContent).toBe('')
})

it.each([['member', 'admin'], ['admin', 'member']] as const)('shows that the role changes from %s to %s', (role, next) => {
  draw(<RoleTag chat={waiting} member={member('bob', { role, pending_role: next })} />)
  expect(document.body.textContent).toBe(`${next} (waiting)`)
})
