/** Remembers where jumps began, and where the user leaves the chat. */
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'react'
import type { Loader } from '../imports/usePast'
import { useSession } from '../state/context'
import type { Room } from '../state/state'
import { leave, type Spot, spotsOf } from './spots'
import type { Scroll } from './useScroll'

/** So many jumps can be taken back. */
const ORIGINS_LIMIT = 20

/** Where a jump began: in this list, or in another chat, which has kept its own place. */
type Origin = { spot: Spot; atEnd: boolean; newest: number } | { chat: string }

export function useWayBack(room: Room, inThread: boolean, { go, view, lastSeen, atEnd }: Scroll, loader: Loader) {
  const session = useSession()
  const { id } = room.chat
  const latest = useRef(room)
  latest.current = room
  const [origins, setOrigins] = useState<readonly Origin[]>([])
  /** Whether the list is where a jump has led, unless the user has scrolled since. */
  const jumped = useRef(false)

  const here = useCallback(() => {
    const seen = lastSeen()
    if (seen === null) return null
    const own = latest.current.messages.find((message) => message.id === seen.message)
    const isImported = own === undefined && latest.current.loaded
    return { spot: { message: seen.message, offset: seen.offset, position: own?.position ?? null, isImported }, atEnd: seen.atEnd, newest: latest.current.chat.position }
  }, [lastSeen])

  useLayoutEffect(() => {
    if (inThread) return undefined
    const { crossing } = spotsOf(session)
    if (crossing?.to === id && session.store.get().wanted?.chat === id) {
      setOrigins([{ chat: crossing.from }])
      jumped.current = true
    }
    return () => {
      const now = here()
      leave(session, id, now === null ? spotsOf(session).kept.get(id) ?? null : now.atEnd ? null : now.spot)
    }
  }, [session, id, inThread, here])

  // At the end again, there is no need for a way to it.
  useEffect(() => {
    if (atEnd) setOrigins((old) => (old.some(leadsToEnd) ? old.filter((origin) => 'chat' in origin) : old))
  }, [atEnd])

  /** Notes the place before a jump. Jumps in a row, as from hit to hit, have one way back. */
  const depart = useCallback(() => {
    const isInRow = jumped.current && view()?.by !== 'scroll'
    const origin = here()
    jumped.current = true
    if (origin !== null) setOrigins((old) => (isInRow && old.length > 0 ? old : [...old, origin].slice(-ORIGINS_LIMIT)))
  }, [view, here])

  /** Drops all ways back. */
  const forget = useCallback(() => setOrigins((old) => (old.length === 0 ? old : [])), [])

  const last = origins.at(-1)
  const goBack = async (origin: Origin) => {
    setOrigins(origins.slice(0, -1))
    jumped.current = false
    if ('chat' in origin) return session.select(origin.chat)
    if (origin.atEnd && origin.newest === room.chat.position) return go('end', inThread ? undefined : loader.loadLatest())
    const { spot } = origin
    return go(spot, inThread ? undefined : loader.loadMessage(spot.message, spot.position))
  }
  return { depart, forget, back: last === undefined || (atEnd && leadsToEnd(last)) ? null : () => void goBack(last) }
}

const leadsToEnd = (origin: Origin) => 'atEnd' in origin && origin.atEnd
