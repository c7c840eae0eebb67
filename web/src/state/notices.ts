/** Notices in the message list about pauses, which only this tab has seen. A change of host alone is not worth one. */
import type { Chat } from '../api/types'
import { NOTICE_LIMIT, type Notice, type Room } from './state'

/** Nobody notices a shorter pause. */
const PAUSE_MS = 3_000

/** Returns the notices of a room after its chat has changed to `next`: one more if messages were delayed although enough members were online. */
export function noticesAfter(room: Room, next: Chat, at: number): Notice[] {
  const live = room.chat.phase !== 'lobby' && next.phase === 'live'
  if (!live || next.host === null || room.hostlessSince === null || room.lastHost === null) return room.notices
  const gapMs = at - room.hostlessSince
  const after = room.messages.at(-1)?.id ?? room.last?.id ?? null
  return gapMs < PAUSE_MS ? room.notices : [...room.notices, { id: `${at}-pause`, at, after, gapMs }].slice(-NOTICE_LIMIT)
}
