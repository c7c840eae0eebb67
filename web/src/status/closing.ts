/** "You can close DeMes" is the node's fact, `status.can_close`. The page only withholds it for what the node has not seen. */
import type { Chat } from '../api/types'
import { undelivered } from '../state/mailbox'
import type { Room } from '../state/state'
import { t } from '../words/words'

/** Adds to a sign that DeMes can be closed, if the chat's status says so. */
export function withClosing({ status }: Chat, sign: string): string {
  return status?.can_close === true ? `${sign} ${t('You can close DeMes.')}`.trim() : sign
}

/** Whether the node lets the user go, for good or for now. */
export const letsGo = ({ status }: Chat) => status?.can_close === true || status?.come_back === true

/** Whether the page is sending a message that the node's status does not cover yet. */
export function isAheadOfStatus(room: Room): boolean {
  const isQueued = (room.persisting ?? 0) > 0 || room.outbox.some((item) => item.echo === undefined && item.problem === undefined)
  if (isQueued || room.chat.status?.can_close !== true) return isQueued
  const newest = undelivered(room).at(-1)
  if (newest === undefined) return false
  return newest.mailed !== true || newest.files?.some((file) => file.waits === 'posting') === true
}

/** Returns a room's chat, with a status that does not let the user go while the page has something unsent. */
export function chatWithQueue(room: Room): Chat {
  const { chat } = room
  if (chat.status === undefined || !letsGo(chat)) return chat
  const hasUnsent = isAheadOfStatus(room) || room.outbox.some((item) => item.problem !== undefined)
  return hasUnsent ? { ...chat, status: { ...chat.status, can_close: false, come_back: false } } : chat
}
