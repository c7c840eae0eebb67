import { expect, it } from 'vitest'
import { message } from '../testing/samples'
import { awaitsPosition, mergePage } from './messages'

it('sorts a settled message without a position by its time, and does not wait for it', () => {
  const kept = message('bob', 1, { state: 'settled', position: null, sent_at: '2026-01-01T10:00:00Z' })
  const later = message('alice', 1, { state: 'settled', position: 7, sent_at: '2026-01-01T11:00:00Z' })
  expect(mergePage([later], [kept])).toEqual([kept, later])
  expect(awaitsPosition(kept)).toBe(false)
})
