/** Who takes part when a group starts anew, and where the page offers that. */
import type { Chat, Member } from '../api/types'
import { isGroup } from '../state/partner'
import { readers, type Person } from '../state/people'
import { canRemove } from '../state/rights'

export const canStartAnew = (chat: Chat) => chat.phase === 'live' && isGroup(chat)

/** Whether the node would invite a person. It leaves out those who are blocked or on their way out. */
export function mayCome(chat: Chat, { account, devices }: Person): boolean {
  const isBeingRemoved = chat.removing?.some((one) => one.account === account) === true
  return !isBeingRemoved && devices.some(({ blocked, revoked, leaving }) => blocked !== true && revoked !== true && leaving !== true)
}

/** Whether nobody who is around can remove a member. That always holds for the founder. */
export function isUnremovable(chat: Chat, member: Member): boolean {
  const isAround = ({ device, online, by_mail }: Member) => device === chat.me || online || by_mail === true
  return !readers(chat).some((other) => isAround(other) && canRemove(chat, other.device, member))
}
