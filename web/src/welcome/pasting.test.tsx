import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import { Session } from '../state/session'
import { draw } from '../testing/draw'
import { node } from '../testing/samples'
import { JoinForm } from './JoinForm'
import { NewChatDialog } from './NewChatDialog'
import { RestoreDialog } from './RestoreDialog'
import { restoring } from './restoring'
import { Welcome } from './Welcome'

const wrapped = 'https://safelinks.example/?url=demes%3A%2F%2F…'

function withNode(api: Partial<Api>) {
  vi.spyOn(Session.prototype, 'api', 'get').mockReturnValue(api as Api)
}

afterEach(() => {
  cleanup()
  restoring.set(null)
  vi.restoreAllMocks()
})

describe('what is pasted', () => {
  it('goes from the chat’s name to the form for joining if it is an invitation', () => {
    draw(<NewChatDialog open onClose={() => {}} />)
    expect(screen.queryByRole('textbox')).toBeNull()
    fireEvent.click(screen.getByRole('button', { name: 'New group' }))
    const invitation = 'Ann invites you. demes://join#abc'
    fireEvent.change(screen.getByLabelText('Chat name'), { target: { value: invitation } })
    expect(screen.getAllByRole<HTMLInputElement>('textbox').map((field) => field.value)).toEqual([invitation])
    screen.getByText('Your invite link is filled in.')
  })

  it.each([['invite', false], ['device', true]] as const)('goes on unchanged if the node calls it %s', async (kind, isDevice) => {
    const onDeviceLink = vi.fn()
    const { session } = draw(<JoinForm onDeviceLink={onDeviceLink} />)
    const join = vi.spyOn(session, 'join').mockResolvedValue(true)
    withNode({ pasted: () => Promise.resolve(kind) })
    fireEvent.change(screen.getByLabelText('Invite link'), { target: { value: wrapped } })
    fireEvent.click(screen.getByRole('button', { name: 'Join' }))
    await waitFor(() => expect([onDeviceLink.mock.calls, join.mock.calls]).toEqual(isDevice ? [[[wrapped]], []] : [[], [[{ link: wrapped }]]]))
  })

  it('opens the way to one’s account if a device link was scanned', async () => {
    withNode({ pasted: () => Promise.resolve('device') })
    const { session } = draw(<Welcome />)
    act(() => {
      session.store.dispatch({ type: 'opened', node, chats: [], asOf: 0, at: 0 })
      session.store.dispatch({ type: 'lasting', change: { invitedBy: wrapped } })
    })
    expect((await screen.findByLabelText<HTMLTextAreaElement>('Device link or 24 words')).value).toBe(wrapped)
    expect(session.store.get().invitedBy).toBeNull()
  })

  it('needs a name only if the node finds no link in it', async () => {
    const restore = vi.fn(() => Promise.reject(new Error('stop')))
    withNode({ restoreAccount: restore, pasted: (text) => Promise.resolve(text === wrapped ? 'device' : undefined) })
    draw(<RestoreDialog begin="" onClose={() => undefined} />)
    const field = screen.getByLabelText('Device link or 24 words')
    fireEvent.change(field, { target: { value: 'hamster diagram' } })
    await screen.findByLabelText('Your name')
    fireEvent.change(field, { target: { value: wrapped } })
    await waitFor(() => expect(screen.queryByLabelText('Your name')).toBeNull())
    fireEvent.click(screen.getByRole('button', { name: 'Continue' }))
    await waitFor(() => expect(restore).toHaveBeenCalledWith({ link: wrapped }))
  })

  it('clears the error of a restore when it is edited', async () => {
    withNode({ restoreAccount: () => Promise.reject(new Error('stop')), pasted: () => Promise.resolve('device') })
    draw(<RestoreDialog begin={wrapped} onClose={() => undefined} />)
    await waitFor(() => expect(screen.queryByLabelText('Your name')).toBeNull())
    fireEvent.click(screen.getByRole('button', { name: 'Continue' }))
    await screen.findByRole('alert')
    fireEvent.change(screen.getByLabelText('Device link or 24 words'), { target: { value: `${wrapped}x` } })
    expect(screen.queryByRole('alert')).toBeNull()
  })
})

describe('a device link', () => {
  const waiting = () => Promise.resolve({ done: false, code: '012345', mailed: true })

  it('replaces the one whose code is shown', async () => {
    withNode({ restoreAccount: waiting, pasted: () => Promise.resolve('device'), isMoveLink: () => Promise.resolve(false) })
    const drawn = draw(<RestoreDialog begin="demes://device#first" onClose={() => undefined} />)
    fireEvent.click(screen.getByRole('button', { name: 'Continue' }))
    await screen.findByText('012 345')
    drawn.draw(<RestoreDialog begin="demes://device#second" onClose={() => undefined} />)
    expect(screen.getByLabelText<HTMLTextAreaElement>('Device link or 24 words').value).toBe('demes://device#second')
  })

  it('is worded as a move if it says so', async () => {
    withNode({ restoreAccount: waiting, pasted: () => Promise.resolve('device'), isMoveLink: () => Promise.resolve(true) })
    draw(<RestoreDialog begin={wrapped} onClose={() => undefined} />)
    const dialog = await screen.findByRole('dialog', { name: 'Move to this phone' })
    await waitFor(() => expect(screen.queryByRole('textbox')).toBeNull())
    fireEvent.click(screen.getByRole('button', { name: 'Continue' }))
    await screen.findByText('Keep DeMes open on both devices.')
    expect(dialog.textContent).not.toMatch(/close DeMes|Add a device/)
  })
})
