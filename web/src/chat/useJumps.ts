/** Takes the message list to another place, and loads the messages that are there. */
import { useCallback, useEffect, useLayoutEffect, useRef } from 'react'
import { onSent } from '../api/sent'
import { useSession, useStore } from '../shell/context'
import { isUnreadBeforeWindow } from '../state/reading'
import type { Room, Thread } from '../state/state'
import type { Spot } from './spots'
import type { Scroll } from './useScroll'
import { useWayBack } from './useWayBack'

/** `thread` is set for the list of a thread. It leaves to the chat's list what is not in the thread. `kept` is where the user left the chat. */
export function useJumps(room: Room, thread: Thread | undefined, scroll: Scroll, kept: Spot | undefined) {
  const session = useSession()
  const { id } = room.chat
  const inThread = thread !== undefined
  const latest = useRef(room)
  latest.current = room
  const { go } = scroll
  const { depart, back } = useWayBack(room, inThread, scroll)

  const toNewest = useCallback(() => go('end', latest.current.hasNewer ? session.loadLatest(id) : undefined), [session, id, go])
  const toMessage = useCallback(async (message: string, position: number | null = null) => {
    if (inThread && !latest.current.messages.some((each) => each.id === message)) return session.showMessage(id, message, position)
    depart()
    return go({ message }, inThread ? undefined : session.loadMessage(id, message, position))
  }, [session, id, inThread, go, depart])
  const toDay = async (day: Date) => {
    const first = await session.firstSince(id, day)
    if (first !== null) return toMessage(first.id, first.position)
    depart()
    return toNewest()
  }
  const toUnread = useCallback(() => {
    const now = latest.current
    // No message has an empty id, so those around the position are loaded.
    void go('new', isUnreadBeforeWindow(now) ? session.loadMessage(id, '', now.read) : undefined)
    session.store.dispatch({ type: 'returned', chat: id })
  }, [session, id, go])

  // The list opens at the kept place by itself if it has that message. After a break in the connection, it has not.
  const unvisited = useRef(kept)
  useLayoutEffect(() => {
    const spot = unvisited.current
    if (spot === undefined || !room.loaded) return
    unvisited.current = undefined
    if (session.store.get().wanted?.chat === id || spot.position === null || latest.current.messages.some((each) => each.id === spot.message)) return
    void go(spot, session.loadMessage(id, spot.message, spot.position))
  }, [session, id, room.loaded, go])

  const wanted = useStore((state) => (state.wanted?.chat === id && !inThread ? state.wanted : null))
  useEffect(() => {
    if (wanted === null || !room.loaded) return
    session.store.dispatch({ type: 'wanted', wanted: null })
    session.store.dispatch({ type: 'thread', chat: id, from: null })
    void toMessage(wanted.message, wanted.position)
  }, [session, id, wanted, room.loaded, toMessage])

  // Sending shows the message: a text at once, anything else when the node has it. A reply in a thread leaves the chat's list where it is.
  const queued = room.outbox.length
  const queuedBefore = useRef(queued)
  useEffect(() => {
    if (queued > queuedBefore.current && (inThread || latest.current.thread === null)) void toNewest()
    queuedBefore.current = queued
  }, [queued, inThread, toNewest])
  useEffect(() => onSent((message) => {
    if (message.chat !== id) return
    const isBeside = message.reply_to === undefined
    if (isBeside) session.store.dispatch({ type: 'thread', chat: id, from: null })
    if (inThread ? !isBeside : isBeside || latest.current.thread === null) void toNewest()
  }), [session, id, inThread, toNewest])

  return { toNewest, toMessage, toDay, toUnread, back }
}
