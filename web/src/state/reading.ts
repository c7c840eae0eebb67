/** What the part of a chat that is on the screen means for the read mark. That is one position, so it cannot leave out a message. */
import type { Message } from '../api/types'
import { firstPosition, lastPosition } from './messages'
import { isOwn } from './people'
import { isShown, unreadUnsettled } from './room'
import { type Room, unreadOf } from './state'

/** Returns a test for whether a message of a room is unread. */
function unreadIn(room: Room): (message: Message) => boolean {
  const unsettled = new Set(unreadUnsettled(room))
  return (message) => {
    if (message.deleted === true || message.read_ahead === true || isOwn(room.chat, room.chat.me, message)) return false
    return message.position === null ? unsettled.has(message.id) : message.position > room.read
  }
}

/** Whether the first unread message is among the earlier ones that are not loaded. */
export function isUnreadBeforeWindow(room: Room): boolean {
  if (!room.hasOlder || (firstPosition(room.messages) ?? 0) <= room.read + 1) return false
  return unreadOf(room) > room.messages.filter(unreadIn(room)).length
}

/** Whether an unread message stands above the one with an id. Without an id, all are above: only queued ones are on the screen. */
export function isUnreadAbove(room: Room, id: string | undefined): boolean {
  if (unreadOf(room) === 0) return false
  const first = room.messages.findIndex(unreadIn(room))
  return isUnreadBeforeWindow(room) || (first >= 0 && (id === undefined || first < room.messages.findIndex((message) => message.id === id)))
}

/** Returns how far one has read who has read up to the message with an id: a position, 'all', or null for nothing. */
export function readUpTo(room: Room, id: string | undefined): number | 'all' | null {
  const end = room.messages.findIndex((message) => message.id === id) + 1
  if (!room.hasNewer && !room.messages.slice(end).some(isShown)) return 'all'
  return lastPosition(room.messages.slice(0, end))
}
