/** Recognises the node's notices about two orders of a chat. ../../words_test.go pins their codes. */
import type { LiveEvent } from '../api/types'

export type OrderNotice = { kind: 'reordered' } | { kind: 'dishonest'; name: string }

const REORDERED = 'The members had this chat in two different orders'
const DISHONEST = '{1} sent the members different versions of this chat'

/** Returns the notice in a live event, if any. A new dissenter needs none: the chat itself lists it. */
export function orderNoticeOf(event: LiveEvent): OrderNotice | undefined {
  const first = event.type === 'host' ? event.coded_text?.[0] : undefined
  if (first?.code === REORDERED) return { kind: 'reordered' }
  return first?.code === DISHONEST ? { kind: 'dishonest', name: first.values?.[0]?.text ?? '' } : undefined
}
