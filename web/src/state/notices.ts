/** Notices in the message list about pauses, which only this tab has seen. */
import type { Chat } from '../api/types'
import { NOTICE_LIMIT, type Notice, type Room } from './state'

/** Nobody notices a shorter pause. */
const PAUSE_MS = 3_000

/** Returns the notices of a room after its chat has changed to `next`. */
export function noticesAfter(room: Room, next: Chat, at: number): Notice[] {
  const live = room.chat.phase === 'live' && next.phase === 'live'
  if (!live || next.host === null || room.lastHost === null) return room.notices
  const gapMs = at - (room.hostlessSince ?? at)
  if (gapMs < PAUSE_MS) return room.notices
  const after = (room.hasNewer ? room.last?.id : room.messages.at(-1)?.id) ?? room.last?.id ?? null
  return [...room.notices, { id: `${at}-notice`, at, after, gapMs }].slice(-NOTICE_LIMIT)
}
