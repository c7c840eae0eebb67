import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Member } from '../api/types'
import { chat, member, who } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { Ranking } from './Succession'

afterEach(cleanup)

it.each<[string, Partial<Member>, string, string | undefined]>([
  ['an admin’s browser with a server', { role: 'admin', linkable: true }, 'Take over as host', 'dev-alice'],
  ['a member’s browser', { role: 'member', linkable: true }, 'Make carol the host', undefined],
  ['an admin’s computer', { role: 'admin' }, 'Make carol the host', undefined],
])('offers the only vote on %s', (_, own, name, device) => {
  const members = [member('alice', { ...own, council: false }), member('bob', { council: true }), member('carol', { council: false })]
  const shown = chat({ members, host: who('bob'), next: who('carol') })
  const handover = vi.fn(() => new Promise(() => undefined))
  withApi({ handover }, <Ranking chat={shown} names={new Map()} me="dev-alice" />)
  fireEvent.click(screen.getByRole('button', { name }))
  expect(handover).toHaveBeenCalledWith(shown.id, device)
})
