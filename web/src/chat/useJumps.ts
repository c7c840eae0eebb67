/** Takes the message list to another place, and loads the messages that are there. */
import { useCallback, useEffect, useLayoutEffect, useRef } from 'react'
import { onSent } from '../api/sent'
import type { Message } from '../api/types'
import type { Loader } from '../imports/usePast'
import { useSession, useStore } from '../state/context'
import { isUnreadBeforeWindow } from '../state/reading'
import type { Session } from '../state/session'
import type { Room, Thread } from '../state/state'
import type { Spot } from './spots'
import type { Scroll } from './useScroll'
import { useWayBack } from './useWayBack'

/** Returns the first message since a time, which may be an imported one; null if there is none, or if the requests failed. */
async function firstSince(session: Session, chat: string, since: Date): Promise<Message | null> {
  const requests = [session.api.messages(chat, { since, limit: 1 }), session.api.imports.past(chat, { since: since.toISOString(), limit: 1 })]
  const found: Message[] = []
  await Promise.all(requests.map((request) => session.attempt(request.then(({ messages }) => void found.push(...messages)))))
  return found.sort((a, b) => Date.parse(a.sent_at) - Date.parse(b.sent_at))[0] ?? null
}

/** `thread` is set for the list of a thread. It leaves to the chat's list what is not in the thread. `kept` is where the user left the chat. */
export function useJumps(room: Room, thread: Thread | undefined, scroll: Scroll, kept: Spot | undefined, loader: Loader) {
  const session = useSession()
  const { id } = room.chat
  const inThread = thread !== undefined
  const latest = useRef(room)
  latest.current = room
  const { go } = scroll
  const { depart, forget, back } = useWayBack(room, inThread, scroll, loader)

  const toEnd = useCallback(() => go('end', inThread ? undefined : loader.loadLatest()), [inThread, loader, go])
  const toNewest = useCallback(() => {
    forget()
    return toEnd()
  }, [forget, toEnd])
  const toMessage = useCallback(async (message: string, position: number | null = null) => {
    if (inThread && !latest.current.messages.some((each) => each.id === message)) return session.showMessage(id, message, position)
    depart()
    return go({ message }, inThread ? undefined : loader.loadMessage(message, position))
  }, [session, id, inThread, loader, go, depart])
  const toDay = async (day: Date) => {
    const first = await firstSince(session, id, day)
    if (first !== null) return toMessage(first.id, first.position)
    depart()
    return toEnd()
  }
  const toUnread = useCallback(() => {
    const now = latest.current
    // No message has an empty id, so those around the position are loaded.
    loader.uncover()
    void go('new', isUnreadBeforeWindow(now) ? loader.loadMessage('', now.read) : undefined)
    session.store.dispatch({ type: 'returned', chat: id })
  }, [session, id, loader, go])

  // The list opens at the kept place by itself if it has that message. After a break in the connection, it has not.
  const unvisited = useRef(kept)
  useLayoutEffect(() => {
    const spot = unvisited.current
    if (spot === undefined || !room.loaded) return
    unvisited.current = undefined
    const canLoad = spot.position !== null || spot.isImported === true
    if (session.store.get().wanted?.chat === id || !canLoad || latest.current.messages.some((each) => each.id === spot.message)) return
    void go(spot, loader.loadMessage(spot.message, spot.position))
  }, [session, id, room.loaded, loader, go])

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
