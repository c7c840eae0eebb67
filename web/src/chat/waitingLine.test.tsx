import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { draw } from '../testing/draw'
import { after, chat, loaded, member, message, roomOf, who } from '../testing/samples'
import { displayNames } from '../text/harmless'
import { WaitingLine } from './WaitingLine'

afterEach(cleanup)

const members = [member('alice', { council: false }), member('bob', { online: false })]

function show(more: Parameters<typeof chat>[0]) {
  const drawn = draw(<></>)
  const api = { continueWithout: vi.fn(() => Promise.resolve({ chat: 'c1' })) }
  Object.defineProperty(drawn.session, 'api', { get: () => api })
  const room = roomOf(after(chat({ mode: 'provisional', host: null, members, ...more }), loaded(message('alice', 1))))
  drawn.draw(<WaitingLine room={room} names={displayNames(members)} me="dev-alice" />)
  return { api }
}

it('goes on without who is offline, once the user has said so', async () => {
  const { api } = show({ can_continue: [who('bob')] })
  expect(screen.getByRole('status').textContent).toBe('bob is offline.')
  fireEvent.click(screen.getByRole('button', { name: 'Continue without them…' }))
  const dialog = await screen.findByRole('dialog', { name: 'Continue without bob?' })
  expect(dialog.textContent).toContain('Members who come back later rejoin automatically.')
  await waitFor(() => expect(document.activeElement?.textContent).toBe('Keep waiting'))
  expect(api.continueWithout).not.toHaveBeenCalled()
  fireEvent.click(screen.getByRole('button', { name: 'Continue' }))
  await waitFor(() => expect(api.continueWithout).toHaveBeenCalledWith('c1', ['dev-bob']))
  await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
})

it('offers nothing before the node does', () => {
  show({})
  expect(screen.getByText('1 message will be delivered when they’re back.', { exact: false })).toBeTruthy()
  expect(screen.queryByRole('button')).toBeNull()
})

it('does not call members offline who cannot connect because of their version', () => {
  const apart = (name: string, release: 'older' | 'newer') => member(name, { online: false, incompatible: true, release })
  const all = [...members, apart('carol', 'older'), apart('dave', 'newer')]
  const room = roomOf(after(chat({ mode: 'provisional', host: null, members: all }), loaded(message('alice', 1))))
  draw(<WaitingLine room={room} names={displayNames(all)} me="dev-alice" />)
  expect(screen.getByRole('status').textContent).toBe('carol has to update DeMes. dave uses a newer DeMes: update yours. bob is offline.')
})
