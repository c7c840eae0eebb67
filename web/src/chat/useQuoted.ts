import { useEffect } from 'react'
import type { Message } from '../api/types'
import { useSession, useStore } from '../state/context'

/** Gets the message that another one replies to from the node, if it is not loaded. */
export function useQuoted(chat: string, id: string, quoted: Message | null): void {
  const session = useSession()
  const asked = useStore((state) => state.rooms[chat]?.quoted[id] !== undefined)
  useEffect(() => {
    if (id === '' || quoted !== null || asked) return
    const keep = (message: Message | null) => session.store.dispatch({ type: 'quoted', chat, id, message })
    keep(null)
    session.api.message(chat, id).then(keep, () => undefined) // it may be from before this person joined
  }, [session, chat, id, quoted, asked])
}
