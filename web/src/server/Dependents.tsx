import { useEffect, useState } from 'react'
import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { harmlessLine } from '../text/harmless'
import { formatList } from '../text/time'
import { t } from '../words/words'

/** Names the user's other chats that lose their mailbox if this chat's server is removed. */
export function Dependents({ chat }: { chat: Chat }) {
  const session = useSession()
  const [titles, setTitles] = useState<readonly string[]>([])
  useEffect(() => {
    const load = async () => setTitles((await session.api.serverDependents(chat.id)).titles)
    session.inBackground(load())
  }, [session, chat.id])
  if (titles.length === 0) return null
  return <p role="alert">{t('These chats lose their mailbox too, and so may chats of other members: {titles}', { titles: formatList(titles.map(harmlessLine)) })}</p>
}
