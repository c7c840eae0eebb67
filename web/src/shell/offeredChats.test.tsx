import { act, cleanup, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Join } from '../api/types'
import { openedOffer } from '../state/offered'
import { chat, node } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { OfferedChats, OpenedOffer } from './OfferedChats'

afterEach(cleanup)

const offer: Join = { join: 'j', chat: 'c2', state: 'connecting', mailed: true, private_with: { account: 'acc-bob', name: 'bob' }, tried: [] }

it('leads to the chat that a person has offered, instead of creating one', async () => {
  const { session, draw } = withApi({}, <OfferedChats />)
  act(() => session.store.dispatch({ type: 'joins', joins: [offer] }))
  expect(screen.getByRole('button').textContent).toContain('bobHas begun a chat with you')
  await session.createChat('', ['acc-bob'])
  expect(openedOffer.get()).toBe('c2')

  const select = vi.spyOn(session, 'select')
  draw(<OpenedOffer chat="c2" />)
  expect((await screen.findByRole('dialog')).textContent).toContain('has opened DeMes again')
  act(() => session.store.dispatch({ type: 'opened', node, chats: [chat(), chat({ id: 'c2' })], asOf: 1, at: 0 }))
  expect([select.mock.calls, openedOffer.get()]).toEqual([[['c2']], null])
})
