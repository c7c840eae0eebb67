/** Notices in the message list about pauses and new hosts, which only this tab has seen. */
import type { Chat } from '../api/types'
import { showsHost } from './host'
import { accountOf, isSamePerson } from './people'
import { NOTICE_LIMIT, type Notice, type Room } from './state'

/** Nobody notices a shorter pause. */
const PAUSE_MS = 3_000

/** Returns the host of `next` if another person hosted before. */
function newHost({ lastHost }: Room, next: Chat): Notice['host'] {
  const { host } = next
  if (host === null || lastHost === null || !showsHost(next)) return undefined
  if (isSamePerson(next, lastHost.device, host.device)) return undefined
  return { name: host.name, account: accountOf(next, host.device), isOwn: isSamePerson(next, next.me, host.device) }
}

/** Returns the notices of a room after its chat has changed to `next`. Of several new hosts between two messages, only the last is named. */
export function noticesAfter(room: Room, next: Chat, at: number): Notice[] {
  const live = room.chat.phase === 'live' && next.phase === 'live'
  if (!live || next.host === null || room.lastHost === null) return room.notices
  const pause = at - (room.hostlessSince ?? at)
  const gapMs = pause < PAUSE_MS ? 0 : pause
  const host = newHost(room, next)
  if (gapMs === 0 && host === undefined) return room.notices
  const after = (room.hasNewer ? room.last?.id : room.messages.at(-1)?.id) ?? room.last?.id ?? null
  const isReplaced = (notice: Notice) => host !== undefined && notice.after === after && notice.gapMs === 0
  return [...room.notices.filter((notice) => !isReplaced(notice)), { id: `${at}-notice`, at, after, gapMs, host }].slice(-NOTICE_LIMIT)
}
