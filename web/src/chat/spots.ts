/** Where the user was in each chat. It lasts as long as the page. */
import type { Session } from '../state/session'

/** A place in a chat: the first visible message, and how far below the list's upper edge it begins. */
export interface Spot {
  message: string
  position: number | null
  offset: number
  isImported?: boolean
}

interface Spots {
  /** The chats that were left before their end. */
  kept: Map<string, Spot>
  /** The last jump from one chat to another. */
  crossing: { from: string; to: string } | null
}

const all = new WeakMap<Session, Spots>()

export function spotsOf(session: Session): Spots {
  const spots = all.get(session) ?? { kept: new Map(), crossing: null }
  all.set(session, spots)
  return spots
}

/** Notes where the user leaves a chat; `spot` is null at its end. */
export function leave(session: Session, chat: string, spot: Spot | null): void {
  const spots = spotsOf(session)
  const { wanted } = session.store.get()
  if (spot === null) spots.kept.delete(chat)
  else spots.kept.set(chat, spot)
  spots.crossing = wanted === null || wanted.chat === chat ? null : { from: chat, to: wanted.chat }
}
