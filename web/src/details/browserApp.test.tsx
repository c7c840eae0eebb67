import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { chat, member } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { BrowserApp } from './BrowserApp'

afterEach(cleanup)

const FIELD = 'Address of the browser app'
const founder = member('alice', { role: 'founder' })
const [bob, carol] = [member('bob', { role: 'member' }), member('carol', { role: 'member' })]

function show(me: string, members = [founder, bob, carol]) {
  const api = { changeChat: vi.fn(async () => undefined) }
  withApi(api, <BrowserApp chat={chat({ web_app: 'https://chat.example/', members })} me={me} />)
  fireEvent.click(screen.getByRole('button', { name: 'Browser app chat.example' }))
  return api
}

it('shows a member the address and whom guests trust', () => {
  show(bob.device)
  expect(screen.getByText(/Whoever controls it can read the chats of guests/u)).toBeTruthy()
  expect(screen.queryByLabelText(FIELD)).toBeNull()
})

it.each([
  ['an admin', founder.device, [founder, bob, carol]],
])('lets %s change the address', async (_, me, members) => {
  const api = show(me, members)
  fireEvent.change(screen.getByLabelText(FIELD), { target: { value: ' other.example ' } })
  await act(async () => void fireEvent.click(screen.getByRole('button', { name: 'Save' })))
  expect(api.changeChat.mock.calls).toEqual([['c1', { web_app: 'other.example' }]])
})
