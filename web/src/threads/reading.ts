import { isOwn } from '../state/people'
import type { Room } from '../state/state'

/**
 * Returns how far one has read who sees the replies from `first` to `last` in the open thread. The read mark is one position, so
 * it stops before the first unread message that is not among them.
 */
export function readInThread(room: Room, first: string | undefined, last: string | undefined): number {
  const replies = room.thread?.messages ?? []
  const [from, to] = [replies.findIndex(({ id }) => id === first), replies.findIndex(({ id }) => id === last)]
  const seen = from < 0 ? [] : replies.slice(from, to + 1)
  const needNoLook = [...room.messages, ...replies].filter((message) => message.deleted === true || message.read_ahead === true || isOwn(room.chat, room.chat.me, message))
  const passed = new Set([...seen, ...needNoLook].map(({ position }) => position))
  let { read } = room
  while (passed.has(read + 1)) read++
  return read
}
