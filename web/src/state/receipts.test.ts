import { expect, it } from 'vitest'
import { message, settled } from '../testing/samples'
import { deliveryIn, NO_DELIVERY } from './receipts'

const receipts = [{ from: 2, audience: 1, delivered: 1, read: 1 }, { from: 5, audience: 2, delivered: 1, read: 0 }]

it('keeps the tick of a message from before a join', () => {
  expect(deliveryIn(receipts, settled('alice', 4, 4))).toEqual({ delivered: 1, others: 1, read: true })
  expect(deliveryIn(receipts, settled('alice', 5, 5))).toEqual({ delivered: 1, others: 2, read: false })
})

it('counts nobody who lacks a file', () => {
  expect(deliveryIn(receipts, { ...settled('alice', 2, 2), files_delivered: 0 })).toEqual({ delivered: 0, others: 1, read: false })
})

it('has no tick without an audience or a position', () => {
  expect(deliveryIn(receipts, settled('alice', 1, 1))).toBe(NO_DELIVERY)
  expect(deliveryIn(receipts, message('alice', 6, { held_by: 3 }))).toBe(NO_DELIVERY)
})

it('finds the tick of a message without a position by its device and number', () => {
  const pending = { [message('alice', 4).author.device]: receipts }
  expect(deliveryIn([], message('alice', 4), pending)).toEqual({ delivered: 1, others: 1, read: true })
  expect(deliveryIn([], message('alice', 15), pending)).toEqual({ delivered: 1, others: 2, read: false })
  expect(deliveryIn([], message('bob', 4), pending)).toBe(NO_DELIVERY)
})
