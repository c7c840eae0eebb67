/** Changes that the node has accepted, and that have not settled. */
import type { Chat, Settings } from '../api/types'
import { useLasting } from '../ui/useLasting'
import { t } from '../words/words'

/** A working host settles a change within this time. */
const SETTLE_MS = 3000

/** The settings once all pending changes have settled. */
export const nextSettings = (chat: Chat): Settings => chat.pending_settings ?? chat.settings

/** Returns the admin whose device has yet to grant a requested timer. */
export const granterOf = (chat: Chat) => chat.pending_changes?.findLast((change) => change.via !== undefined)?.via

function awaitsOfflineGranter(chat: Chat): boolean {
  const granter = granterOf(chat)
  return granter !== undefined && !chat.members.some(({ account, online }) => account === granter.account && online)
}

/** Whether to say that a pending change waits. With a host, that would only flicker. */
export function useIsWaiting(chat: Chat, isPending: boolean): boolean {
  const isOverdue = useLasting(isPending, SETTLE_MS)
  return isPending && (chat.mode === 'provisional' || awaitsOfflineGranter(chat) || isOverdue)
}

/** Whether a change of one of these settings waits. */
export function useSettingWaits(chat: Chat, ...keys: (keyof Settings)[]): boolean {
  return useIsWaiting(chat, keys.some((key) => nextSettings(chat)[key] !== chat.settings[key]))
}

/** Marks a value's name if it waits. */
export const markWaiting = (value: string, waits: boolean) => (waits ? t('{value} (waiting)', { value }) : value)
