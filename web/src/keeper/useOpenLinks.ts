import { useEffect, useState } from 'react'
import type { Chat, OpenInvite } from '../api/types'
import { useSession, useStore } from '../state/context'
import type { Session } from '../state/session'
import { t } from '../words/words'

/** How often to look whether somebody else has made or cancelled a link. No event says so. */
const CHECK_MS = 10_000

/** Creates a link for a keeper, and stores it with its chat. */
export async function createKeeperLink({ store, api }: Session, chat: Chat): Promise<void> {
  const before = chat.members.filter((member) => member.keeper).map((keeper) => keeper.device)
  store.dispatch({ type: 'keeper link', chat: chat.id, link: { invite: await api.inviteKeeper(chat.id), before } })
}

/** Returns the links for keepers that are open in a chat, or null while that is not known, and a way to cancel one. */
export function useOpenLinks(chat: Chat) {
  const session = useSession()
  const own = useStore((state) => state.rooms[chat.id]?.keeperLink?.invite.id)
  const keepers = chat.members.filter((member) => member.keeper).length
  const [cancelled, setCancelled] = useState(0)
  // A list from before a change would call a new link closed, or a used one open.
  const moment = `${chat.id} ${own} ${keepers} ${cancelled}`
  const [known, setKnown] = useState<{ moment: string; links: OpenInvite[] } | null>(null)
  useEffect(() => {
    let current = true
    const load = async () => {
      const { invites } = await session.api.invites(chat.id)
      if (current) setKnown({ moment, links: invites.filter((link) => link.keeper) })
    }
    session.inBackground(load())
    const timer = setInterval(() => session.inBackground(load()), CHECK_MS)
    return () => {
      current = false
      clearInterval(timer)
    }
  }, [session, chat.id, moment])
  const cancel = async (id: string) => {
    if (await session.attempt(session.api.cancelInvite(chat.id, id))) {
      session.toast(t('Link cancelled'))
      if (id === own) session.store.dispatch({ type: 'keeper link', chat: chat.id, link: undefined })
    }
    setCancelled((count) => count + 1)
  }
  return { links: known?.moment === moment ? known.links : null, cancel: (id: string) => void cancel(id) }
}
