import { cleanup, fireEvent, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, expect, it, vi } from 'vitest'
import { Api } from '../api/client'
import { httpTransport } from '../api/http'
import type { Join } from '../api/types'
import { joinChanged } from '../state/joining'
import { draw } from '../testing/draw'
import { JoinProgress } from './JoinProgress'
import { WaitingJoins } from './WaitingJoins'

afterEach(() => {
  cleanup()
  vi.unstubAllGlobals()
})

const refused: Join = {
  join: 'a', state: 'refused', mailbox: true, mailed: true, invited_by: 'Ann', expires_at: '2030-01-01T00:00:00Z', tried: [],
  problem: { code: 'refused', title: 'Not let in', detail: 'Ask for an invite link.' },
}

function open(part: ReactNode) {
  const { session } = draw(part)
  Object.defineProperty(session, 'api', { value: new Api(httpTransport('token')) })
  return session
}

it('shows a refusal that came by mail until it is dismissed', async () => {
  const session = open(<WaitingJoins />)
  const failed = [refused, { ...refused, join: 'b', mailbox: undefined }]
  vi.stubGlobal('fetch', async () => Response.json({ joins: [], failed }))
  const dismiss = vi.spyOn(session.api, 'cancelJoin').mockImplementation(async () => {
    failed.shift()
    joinChanged(session, refused)
  })
  joinChanged(session, refused)
  const notice = await screen.findByRole('region', { name: 'Could not join' })
  expect(notice.textContent).toBe('Could not joinInvitation from AnnNot let in. Ask for an invite link.Dismiss')
  fireEvent.click(screen.getByRole('button', { name: 'Dismiss' }))
  await expect.poll(() => screen.queryByRole('region')).toBeNull()
  expect([dismiss.mock.calls, session.store.get().toasts]).toEqual([[['a']], []])
})

it('dismisses a refusal that the user has watched and left', () => {
  const session = open(<JoinProgress join={refused} />)
  const dismiss = vi.spyOn(session.api, 'cancelJoin').mockResolvedValue()
  fireEvent.click(screen.getByRole('button', { name: 'Back' }))
  expect(dismiss.mock.calls).toEqual([['a']])
})
