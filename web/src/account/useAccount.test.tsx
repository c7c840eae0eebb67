import { act, cleanup, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { Chat } from '../api/types'
import { Session } from '../state/session'
import { draw } from '../testing/draw'
import { chat, node } from '../testing/samples'
import { useAccount } from './useAccount'

afterEach(cleanup)

function Offer() {
  const account = useAccount()?.account
  return account !== undefined && <p>{account.server_file === undefined ? 'no server' : 'offered'}</p>
}

it('loads the account again when a chat begins to use a server', async () => {
  const account = vi.fn(() => Promise.resolve({}))
  vi.spyOn(Session.prototype, 'api', 'get').mockReturnValue({ account, lock: () => Promise.resolve({}) } as unknown as Api)
  const { session } = draw(<Offer />, { type: 'opened', node, chats: [], asOf: 0, at: 0 })
  await screen.findByText('no server')
  account.mockResolvedValue({ server_file: {} })
  const plain = chat()
  const served = { ...plain, members: [{ ...plain.members[0], server: { origin: 'https://family.example', in_use: true } }] } as Chat
  act(() => session.store.dispatch({ type: 'opened', node, chats: [served], asOf: 1, at: 1 }))
  expect(await screen.findByText('offered')).toBeTruthy()
})
