/**
 * Marks messages as read that are on the screen while the user looks at them. Reading goes on from the first unread message: if the
 * list has followed new messages past that one, it goes back; after a jump past it, nothing is marked.
 */
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'react'
import { useSession } from '../state/context'
import { isUnreadAbove, readUpTo } from '../state/reading'
import { unseenUnsettled } from '../state/room'
import { type Room, unreadOf } from '../state/state'
import { readInThread } from '../threads/reading'
import { layers } from '../ui/layers'
import type { Scroll } from './useScroll'

/** `own` is the number of layers that do not cover the list: a thread is one itself. */
const isLooking = (own = 0) => document.visibilityState === 'visible' && document.hasFocus() && layers.count() === own

/** Calls a function when the user may have begun or ceased to look at the messages. */
function onLooking(listener: () => void): () => void {
  const stop = new AbortController()
  // A layer changes while the page is drawn, and the next may open with it.
  const unsubscribe = layers.subscribe(() => queueMicrotask(listener))
  document.addEventListener('visibilitychange', listener, stop)
  addEventListener('focus', listener, stop)
  addEventListener('blur', listener, stop)
  return () => {
    stop.abort()
    unsubscribe()
  }
}

interface ReadingOptions {
  room: Room
  scroll: Pick<Scroll, 'view' | 'watch'>
  /** Whether this is the list of a thread, which leaves messages out. */
  inThread: boolean
  /** Goes to the first unread message. */
  toUnread: () => void
}

/** Returns whether the user has jumped past unread messages. */
export function useReading({ room, scroll: { view, watch }, inThread, toUnread }: ReadingOptions): boolean {
  const session = useSession()
  const { id } = room.chat
  const drawn = useRef(room)
  drawn.current = room
  const away = useRef(false)
  /** How the list got past the first unread message; null if it did not, or the user scrolled. */
  const passed = useRef<'follow' | 'jump' | null>(null)
  const [skipped, setSkipped] = useState(false)

  const check = useCallback(() => {
    const now = session.store.get().rooms[id]
    const seen = view()
    if (seen === null || now?.loaded !== true || now.isStale === true || (inThread ? now.thread : now)?.messages !== drawn.current.messages) return // it is drawn again soon
    if (inThread) {
      const to = isLooking(1) ? readInThread(now, seen.first, seen.last) : 0
      if (to > now.read) session.markRead(id, to)
      return
    }
    if (!isUnreadAbove(now, seen.first)) passed.current = null
    else if (seen.by !== 'scroll' && passed.current !== 'jump') passed.current = seen.by
    setSkipped(passed.current === 'jump')
    const returned = away.current
    away.current = !isLooking()
    if (away.current || passed.current === 'jump') return
    if (passed.current === 'follow') return toUnread()
    if (unreadOf(now) === 0 && unseenUnsettled(now).length === 0) return
    if (returned && seen.atEnd) session.store.dispatch({ type: 'returned', chat: id })
    const to = readUpTo(now, seen.last)
    if (to === 'all') session.markRead(id)
    else if (to !== null && to > now.read) session.markRead(id, to)
  }, [session, id, inThread, view, toUnread])

  useLayoutEffect(() => {
    // The list tells while the page is drawn, and before a dialog that opens with it counts.
    watch(() => queueMicrotask(check))
    return () => watch(undefined)
  }, [watch, check])
  useEffect(() => onLooking(check), [check])
  const unread = unreadOf(room)
  useEffect(check, [check, unread])
  // What was seen before it settled is read without a further look.
  const unreported = !inThread && room.read > room.chat.desk.read_position ? room.read : null
  useEffect(() => {
    if (unreported !== null) session.markRead(id, unreported)
  }, [session, id, unreported])
  return skipped && unread > 0
}
