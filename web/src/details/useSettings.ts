import { useState } from 'react'
import type { Chat, Settings } from '../api/types'
import { useSession } from '../state/context'

/** The settings with the user's changes, which may not be settled yet. */
export function useSettings(chat: Chat) {
  const session = useSession()
  const [changes, setChanges] = useState<Partial<Settings>>({})
  const settled = JSON.stringify(chat.settings)
  const [seen, setSeen] = useState(settled)
  if (seen !== settled) {
    setSeen(settled)
    setChanges({})
  }
  const change = async (part: Partial<Settings>) => {
    const next = { ...changes, ...part }
    setChanges(next)
    if (!(await session.attempt(session.api.changeChat(chat.id, { settings: next })))) setChanges({})
  }
  return { settings: { ...chat.settings, ...changes }, change }
}
