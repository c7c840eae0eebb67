import { useEffect, useState } from 'react'
import type { Chat, Mailbox } from '../api/types'
import { useSession, useStore } from '../state/context'

/** The states of relays come as no event. */
const LOOK_MS = 3_000

/** Returns a chat's mailbox, and keeps it current while it has relays. Nothing is loaded unless it is `wanted`. */
export function useMailbox(chat: Chat, wanted = true) {
  const session = useSession()
  const [mailbox, setMailbox] = useState<Mailbox | null>(null)
  const agreed = useStore((state) => state.network?.mailboxes)
  useEffect(() => {
    if (!wanted) return undefined
    let current = true
    const load = async () => {
      const loaded = await session.api.mailbox(chat.id)
      if (current) setMailbox(loaded)
    }
    session.inBackground(load())
    const timer = chat.mailbox === true ? setInterval(() => session.inBackground(load()), LOOK_MS) : undefined
    return () => {
      current = false
      clearInterval(timer)
    }
  }, [session, chat.id, chat.mailbox, agreed, wanted])
  return [mailbox, setMailbox] as const
}
