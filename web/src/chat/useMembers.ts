import { useMemo, useState } from 'react'
import type { Chat, Message } from '../api/types'
import { accountOf, authorOf, isOwn } from '../state/people'
import { type Rights, rightsFor } from '../state/rights'

export type MembersView = ReturnType<typeof useMembers>

/** Values that depend only on the members and their rights. They stay the same objects until those change, so that rows do not render again. */
export function useMembers(now: Chat, me: string) {
  const key = JSON.stringify([now.phase, now.successor, now.settings.admins_post, now.members.map((member) => [member.device, member.account, member.role, member.name])])
  const [same, setSame] = useState({ key, chat: now })
  if (same.key !== key) setSame({ key, chat: now })
  const { chat } = same
  return useMemo(() => {
    const known = new WeakMap<Message, Rights>()
    const rights = (message: Message) => {
      const can = known.get(message) ?? rightsFor(chat, me, message)
      known.set(message, can)
      return can
    }
    return { rights, own: accountOf(chat, me), account: (message: Message) => authorOf(chat, message), isMine: (message: Message) => isOwn(chat, me, message) }
  }, [chat, me])
}
