/** Hidden messages are tombstones: they keep their position and have no row. Long runs of them must not evict the others from a room's window. */
import type { Message } from '../api/types'
import { hasDisappeared } from './gone'
import { cutWindow, type Window } from './messages'
import { WINDOW_LIMIT } from './state'

/** A message in a window. `endsRun` marks the last of a run of hidden messages whose inner ones were dropped. */
type Listed = Message & { endsRun?: true }

export function isHidden(message: Message, now: number): boolean {
  return message.discarded === true || hasDisappeared(message, now)
}

/** Whether there is no gap between a position and a later message. A collapsed run is not a gap. */
export function isContiguous(position: number, next: Listed): boolean {
  return next.endsRun === true || (next.position !== null && next.position <= position + 1)
}

/** Keeps only the first and the last of each run of hidden messages. */
function collapseRuns(messages: readonly Message[], now: number): Message[] {
  const isRun = (a: Message | undefined, b: Message | undefined) =>
    a !== undefined && b !== undefined && a.position !== null && isContiguous(a.position, b) && isHidden(a, now) && isHidden(b, now)
  return messages.flatMap((message, at): Listed[] => {
    if (!isRun(messages[at - 1], message)) return [message]
    return isRun(message, messages[at + 1]) ? [] : [{ ...message, endsRun: true }]
  })
}

/** Like `cutWindow`, but collapses runs of hidden messages first. */
export function limitWindow(messages: Message[], reading: 'older' | 'newer', now: number): Window {
  return cutWindow(messages.length > WINDOW_LIMIT ? collapseRuns(messages, now) : messages, reading)
}
