/** Looks up a message's tick in the receipts that the node has worked out. */
import type { Chat, Message } from '../api/types'

/** How many people in a message's audience have got it, and whether all have read it. */
export interface Delivery {
  delivered: number
  others: number
  read: boolean
}

export const NO_DELIVERY: Delivery = { delivered: 0, others: 0, read: false }

export function deliveryIn(receipts: Chat['receipts'], message: Message, pending?: Chat['pending_receipts']): Delivery {
  const { id, author, position, files_delivered: withFiles = Infinity } = message
  const runs = position === null ? pending?.[author.device] : receipts
  const at = position ?? Number(/\d+$/.exec(id)?.[0])
  const run = runs?.findLast(({ from }) => from <= at)
  if (run === undefined || run.audience === 0) return NO_DELIVERY
  return { delivered: Math.min(run.delivered, withFiles), others: run.audience, read: Math.min(run.read, withFiles) === run.audience }
}
