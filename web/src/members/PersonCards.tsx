import { type ReactNode, useCallback, useState } from 'react'
import type { Chat, Named } from '../api/types'
import { soon } from '../ui/later'
import { OpenCard } from './PersonLink'

const PersonCard = soon(async () => (await import('./PersonCard')).PersonCard)

/** Lets the faces and names inside open cards. A dialog needs one of its own, so that the card opens above it. */
export function PersonCards({ chat, me, children }: { chat: Chat; me: string; children: ReactNode }) {
  const [card, setCard] = useState<{ who: Named; open: boolean } | null>(null)
  const open = useCallback((who: Named) => setCard({ who, open: true }), [])
  return (
    <OpenCard value={open}>
      {children}
      {card !== null && <PersonCard key={card.who.account} chat={chat} me={me} {...card} onClose={() => setCard({ ...card, open: false })} />}
    </OpenCard>
  )
}
