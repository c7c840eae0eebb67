import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Join } from '../api/types'
import { draw } from '../testing/draw'
import { chat, node } from '../testing/samples'
import { Returning } from './Returning'

afterEach(cleanup)

const geese: Join = { join: 'a', chat: 'c7', title: 'Geese', state: 'connecting', waits_for: '1 of Bo, Cy', tried: [] }
const notes: Join = {
  join: 'b', chat: 'c8', title: 'Notes', state: 'refused', tried: [],
  problem: { code: 'refused', title: 'Not let in', detail: 'Ask for an invite link.' },
}

it('shows whom each chat waits for, and lets go of one that cannot come back', () => {
  const { session } = draw(<Returning />, { type: 'returning', joins: [geese, notes] })
  expect(screen.getByText('Waiting for 1 of Bo, Cy to come online.')).toBeTruthy()
  expect(screen.getByText('Not let in. Ask for an invite link.')).toBeTruthy()
  session.forgetReturning = vi.fn()
  fireEvent.click(screen.getByRole('button', { name: 'Remove from the list' }))
  expect(session.forgetReturning).toHaveBeenCalledWith('c8')
})

it('shows nothing of a chat that is here', () => {
  const { container } = draw(
    <Returning />,
    { type: 'returning', joins: [geese] },
    { type: 'opened', node, chats: [chat({ id: 'c7' })], asOf: 0, at: 0 },
  )
  expect(container.innerHTML).toBe('')
})
