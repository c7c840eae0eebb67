/** Private chats that others have begun with the user, and that this device is still joining. */
import type { Join, Named } from '../api/types'
import { shared } from '../ui/shared'
import { hasFailed } from './joining'
import { partnerOf } from './partner'
import type { State } from './state'

export type Offered = Join & { chat: string; private_with: Named }

export const isOffered = (join: Join): join is Offered => join.private_with !== undefined && join.chat !== undefined && !hasFailed(join)

/** The id of the offered chat that the user has opened. */
export const openedOffer = shared<string | null>(null)

/** Opens the chat that a person has offered, unless the user has a private chat with them already. Returns whether it did. */
export function openOfferFrom({ joins, rooms }: State, account: string | undefined): boolean {
  if (Object.values(rooms).some(({ chat }) => chat.phase === 'live' && partnerOf(chat)?.account === account)) return false
  const offered = joins.filter(isOffered).find((join) => join.private_with.account === account)
  if (offered !== undefined) openedOffer.set(offered.chat)
  return offered !== undefined
}
