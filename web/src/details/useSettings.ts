import { useState } from 'react'
import type { Chat, Settings } from '../api/types'
import { useSession } from '../state/context'
import { nextSettings } from './pending'

/** The settings with the pending changes, and those of the user that the node has yet to report. */
export function useSettings(chat: Chat) {
  const session = useSession()
  const [changes, setChanges] = useState<Partial<Settings>>({})
  const reported = JSON.stringify(nextSettings(chat))
  const [seen, setSeen] = useState(reported)
  if (seen !== reported) {
    setSeen(reported)
    setChanges({})
  }
  const change = async (part: Partial<Settings>) => {
    const next = { ...changes, ...part }
    setChanges(next)
    if (!(await session.attempt(session.api.changeChat(chat.id, { settings: next })))) setChanges({})
  }
  return { settings: { ...nextSettings(chat), ...changes }, change }
}
