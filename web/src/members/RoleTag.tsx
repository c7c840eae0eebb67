import type { Chat, Member } from '../api/types'
import { markWaiting, useIsWaiting } from '../details/pending'
import { roleName } from './presence'

/** A member's role, or the one that waits. An ordinary member has no tag. */
export function RoleTag({ chat, member }: { chat: Chat; member: Member }) {
  const waits = useIsWaiting(chat, member.pending_role !== undefined)
  const role = member.pending_role ?? member.role
  return role === 'member' && !waits ? null : <span className="tag">{markWaiting(roleName(role), waits)}</span>
}
