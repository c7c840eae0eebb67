/** Reads the node's notices about two orders of a chat. */
import type { LiveEvent } from '../api/types'

export type OrderNotice = { kind: 'reordered' } | { kind: 'dishonest'; name: string }

/** Returns the notice in a live event, if any. A new dissenter needs none: the chat itself lists it. */
export function orderNoticeOf(event: LiveEvent): OrderNotice | undefined {
  if (event.type !== 'host') return undefined
  if (event.line_kind === 'reordered') return { kind: 'reordered' }
  if (event.line_kind !== 'dishonest') return undefined
  return { kind: 'dishonest', name: event.coded_text?.[0]?.values?.[0]?.text ?? '' }
}
