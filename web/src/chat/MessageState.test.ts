import { expect, it } from 'vitest'
import { message, settled } from '../testing/samples'
import { stateOf } from './MessageState'

it('shows a receipt before the message has a position', () => {
  expect(stateOf(message('alice', 4, { state: 'sent' }), { delivered: 1, others: 3, read: false }, null, 'Mailed').title).toBe('Delivered to 1 of 3')
})

it('keeps the tick after the only reader has left', () => {
  expect(stateOf(settled('alice', 4, 4), { delivered: 1, others: 1, read: true }, 'alone', null).title).toBe('Read by everyone')
})
