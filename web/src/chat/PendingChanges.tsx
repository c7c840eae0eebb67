import type { Chat } from '../api/types'
import { useIsWaiting } from '../details/pending'
import { ChangeLine } from './ChangeLine'

/** The lines of the changes that have not settled, below the last message. */
export function PendingChanges({ chat, names }: { chat: Chat; names: ReadonlyMap<string, string> }) {
  const changes = chat.pending_changes ?? []
  const isWaiting = useIsWaiting(chat, changes.length > 0)
  return isWaiting ? changes.map((change) => <ChangeLine key={change.id} change={change} names={names} pending />) : null
}
