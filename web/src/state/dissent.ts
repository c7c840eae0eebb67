/** Recognises the node's notices about two orders of a chat. ../../words_test.go pins their words. */
import type { LiveEvent } from '../api/types'

export type OrderNotice = { kind: 'reordered' } | { kind: 'dishonest'; name: string }

const REORDERED = 'The members had this chat in two different orders. This device has taken the other one'
const DISHONEST = ' sent the members different versions of this chat. The chat continues without it'

/** Returns the notice in a live event, if any. A new dissenter needs none: the chat itself lists it. */
export function orderNoticeOf(event: LiveEvent): OrderNotice | undefined {
  const text = event.type === 'host' ? (event.text ?? '') : ''
  if (text === REORDERED) return { kind: 'reordered' }
  return text.endsWith(DISHONEST) ? { kind: 'dishonest', name: text.slice(0, -DISHONEST.length) } : undefined
}
