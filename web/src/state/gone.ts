/** Removes from a room what has expired or was cleared. The page does not wait for the node: that may be off. */
import type { Message } from '../api/types'
import { firstPosition } from './messages'
import type { Room } from './state'
import { findMessage } from './thread'

/** Whether the timer of a message has run out. */
export function isExpired(message: Message, now: number): boolean {
  return message.expires_at !== undefined && Date.parse(message.expires_at) <= now
}

/** Whether a message was emptied because its timer ran out. It leaves no trace in the list. */
export function hasDisappeared(message: Message, now: number): boolean {
  return message.deleted === true && isExpired(message, now)
}

/** Returns a message without all that it said. */
function emptied({ id, chat, position, author, sent_at, state, held_by, members, expires_at, replies }: Message): Message {
  return { id, chat, position, author, sent_at, state, held_by, members, expires_at, replies, text: '', deleted: true }
}

function isCleared(room: Room, { position }: Message): boolean {
  return position !== null && position <= (room.chat.cleared ?? 0)
}

/** Empties the messages whose timer has run out. */
export function withoutExpired(room: Room, now: number): Room {
  const isDue = (message: Message | null): message is Message => message !== null && message.deleted !== true && isExpired(message, now)
  const due = [...room.messages, ...room.earlyMessages, ...(room.thread?.messages ?? []), ...Object.values(room.quoted), room.last].filter(isDue)
  if (due.length === 0) return room
  const left = (message: Message) => (isDue(message) ? emptied(message) : message)
  return {
    ...room,
    messages: room.messages.map(left),
    earlyMessages: room.earlyMessages.map(left),
    thread: room.thread && { ...room.thread, messages: room.thread.messages.map(left) },
    quoted: Object.fromEntries(Object.entries(room.quoted).map(([id, message]) => [id, message && left(message)])),
    last: room.last && left(room.last),
    unseen: room.unseen.filter((id) => !due.some((message) => message.id === id)),
  }
}

/** Drops the part of the history that the user has cleared. There is nothing to load before it. */
export function withoutCleared(room: Room): Room {
  const { cleared = 0 } = room.chat
  if (cleared === 0) return room
  const first = firstPosition(room.messages)
  const last = room.last !== null && isCleared(room, room.last) ? null : room.last
  const hasOlder = room.hasOlder && first !== null && first > cleared + 1
  if ((first ?? Infinity) > cleared && last === room.last && hasOlder === room.hasOlder) return room
  const messages = room.messages.filter((message) => !isCleared(room, message))
  return { ...room, messages, last, hasOlder, quoted: messages.length === room.messages.length ? room.quoted : {} }
}

/** Whether a message is gone of which a dialog or the composer has a copy. */
export function isGone(room: Room, message: Message, now: number): boolean {
  const known = findMessage(room, message.id) ?? room.quoted[message.id] ?? message
  return known.deleted === true || isExpired(known, now) || isCleared(room, known)
}
