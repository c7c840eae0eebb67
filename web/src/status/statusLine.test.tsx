import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { draw } from '../testing/draw'
import { after, chat, loaded, member, message, roomOf, who } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import { preloadParts } from '../ui/later'
import { StatusLine } from './StatusLine'

beforeAll(preloadParts)
afterEach(cleanup)

const members = [member('alice', { council: false }), member('bob', { online: false })]

function show(more: Parameters<typeof chat>[0]) {
  const drawn = draw(<></>)
  const api = { continueWithout: vi.fn(() => Promise.resolve({ chat: 'c1' })) }
  Object.defineProperty(drawn.session, 'api', { get: () => api })
  const room = roomOf(after(chat({ mode: 'provisional', host: null, members, ...more }), loaded(message('alice', 1, { state: 'pending' }))))
  drawn.draw(<StatusLine room={room} names={displayNames(members)} />)
  return { api }
}

it('does not press to go on without friends who are only offline', () => {
  show({ can_continue: [who('bob')] })
  expect(screen.getByRole('status').textContent).toBe('')
  expect(screen.queryByRole('button')).toBeNull()
})

it('offers to continue when a change is overdue', async () => {
  const { api } = show({ can_continue: [who('bob')], offers_continue: true, status: { cause: 'overdue', action: 'continue' } })
  expect(screen.getByRole('status').textContent).toContain('A change waits for members who are away.')
  fireEvent.click(screen.getByRole('button', { name: 'Continue without them…' }))
  const dialog = await screen.findByRole('dialog', { name: 'Continue without bob?' })
  expect(dialog.textContent).not.toContain('do nothing')
  fireEvent.click(screen.getByRole('button', { name: 'Continue without them' }))
  await waitFor(() => expect(api.continueWithout).toHaveBeenCalledWith('c1', ['dev-bob']))
})

it('goes on without who is offline when the keys are lost, once the user has said so', async () => {
  const { api } = show({ can_continue: [who('bob')], status: { cause: 'no_keys', action: 'continue' } })
  expect(screen.getByRole('status').textContent).toBe('Waiting for bob. What you write is kept.')
  expect(screen.queryByText(/continue/i)).toBeNull()
  fireEvent.click(screen.getByRole('button', { name: 'Is that device gone for good?' }))
  const dialog = await screen.findByRole('dialog', { name: 'Continue without bob?' })
  for (const words of ['gone for good: lost, broken', 'just offline, do nothing', 'comes together again', 'order of messages may change', 'Nobody is removed']) {
    expect(dialog.textContent).toContain(words)
  }
  expect(dialog.querySelector('.button-primary')).toBeNull()
  await waitFor(() => expect(document.activeElement?.textContent).toBe('Keep waiting'))
  expect(api.continueWithout).not.toHaveBeenCalled()
  fireEvent.click(screen.getByRole('button', { name: 'Continue without them' }))
  await waitFor(() => expect(api.continueWithout).toHaveBeenCalledWith('c1', ['dev-bob']))
  await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
})

it('goes on without a host at which nothing gets through', async () => {
  const { api } = show({ status: { cause: 'stalled', action: 'continue' }, mode: 'settled', host: who('bob'), members: [member('alice'), member('bob')], can_continue: [who('bob')] })
  expect(screen.getByRole('status').textContent).toBe('Nothing gets through at bob’s device. What you write is kept.')
  fireEvent.click(screen.getByRole('button', { name: 'Continue without it…' }))
  const dialog = await screen.findByRole('dialog', { name: 'Continue without bob’s device?' })
  expect(dialog.textContent).not.toMatch(/offline|gone for good/)
  fireEvent.click(screen.getByRole('button', { name: 'Continue without it' }))
  await waitFor(() => expect(api.continueWithout).toHaveBeenCalledWith('c1', ['dev-bob']))
})
