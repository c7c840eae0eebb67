import { createContext, type ReactNode, useCallback, useState } from 'react'
import type { Chat } from '../api/types'
import { useKnowsPresence } from '../state/presence'
import { laterDialog } from '../ui/later'

const RankingDialog = laterDialog(async () => (await import('./RankingDialog')).RankingDialog)

/** Opens the map and ranking of the chat around it; null while the page does not know who is online. */
export const OpenRanking = createContext<(() => void) | null>(null)

/** Owns the ranking's dialog, which stays open when the host changes. */
export function RankingProvider({ chat, me, children }: { chat: Chat; me: string; children: ReactNode }) {
  const isAvailable = useKnowsPresence(chat) && chat.phase === 'live'
  const [open, setOpen] = useState(false)
  const show = useCallback(() => setOpen(true), [])
  if (open && !isAvailable) setOpen(false)
  return (
    <OpenRanking value={isAvailable ? show : null}>
      {children}
      <RankingDialog chat={chat} me={me} open={open} onClose={() => setOpen(false)} />
    </OpenRanking>
  )
}
