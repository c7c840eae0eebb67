import { cleanup, fireEvent, screen, within } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { OpenInvite } from '../api/types'
import { draw } from '../testing/draw'
import { chat } from '../testing/samples'
import { OpenLinks } from './OpenLinks'

afterEach(cleanup)

const mine: OpenInvite = {
  id: 'one', by: { device: 'dev-alice', name: 'Alice' }, uses_left: 9, expires_at: '2031-05-06T12:00:00Z', history: true, keeper: false, can_cancel: true,
}
const theirs: OpenInvite = { ...mine, id: 'two', by: { device: 'dev-bob', name: 'Bob' }, uses_left: 1, history: false, can_cancel: false }

it('lists the open links, and cancels one', async () => {
  let open = [mine, theirs]
  const api = {
    invites: () => Promise.resolve({ invites: open }),
    cancelInvite: vi.fn((_chat: string, id: string) => Promise.resolve(void (open = open.filter((link) => link.id !== id)))),
  }
  const drawn = draw(<></>)
  Object.defineProperty(drawn.session, 'api', { value: api as unknown as Api })
  drawn.draw(<OpenLinks chat={chat()} names={new Map()} />)
  const [first, second] = await screen.findAllByRole('listitem')
  expect(first?.textContent).toMatch(/Made by Alice.*For 9 people.*2031.*Shares earlier messages/)
  expect(second?.textContent).toMatch(/Made by Bob.*For 1 person.*Doesn’t share earlier messages/)
  expect(within(second as HTMLElement).queryByRole('button')).toBeNull()
  fireEvent.click(screen.getByRole('button', { name: 'Cancel link' }))
  expect(api.cancelInvite).toHaveBeenCalledWith('c1', 'one')
  await vi.waitFor(() => expect(screen.getAllByRole('listitem')).toHaveLength(1), 10_000)
})
