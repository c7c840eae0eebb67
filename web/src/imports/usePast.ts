/**
 * The window of imported messages that the message list shows above the chat's own. It is kept apart from the room, because imported
 * messages have no position, and are never unread or live.
 */
import { useCallback, useEffect, useMemo, useRef, useState } from 'react'
import type { Import, PastPage, PastRange } from '../api/imports'
import { useSession } from '../state/context'
import type { Room } from '../state/state'
import { extended, isOfDeletedImport, withStars } from './pastWindow'
import { useImports } from './useImports'

const NO_IMPORTS: readonly Import[] = []

/** Keeps the stars of the window current. The node sends no event for an imported message. */
function useStars(room: Room, isLoaded: boolean, update: (change: (old: PastPage | null) => PastPage | null) => void): void {
  const session = useSession()
  const { id, desk: { stars } } = room.chat
  useEffect(() => {
    if (!isLoaded) return undefined
    const stop = new AbortController()
    void session.api.stars(id).then(({ hits }) => stop.signal.aborted || update((old) => old && withStars(old, hits)), () => undefined)
    return () => stop.abort()
  }, [session, id, stars, isLoaded, update])
}

/** Requests a quoted message again when its import is deleted, because another import may have it. */
function useRequoting({ chat: { id: chat }, quoted }: Room, imports: readonly Import[] | null): void {
  const session = useSession()
  const stale = Object.entries(quoted).flatMap(([id, message]) => (message !== null && isOfDeletedImport(message, imports) ? [id] : [])).join()
  useEffect(() => {
    for (const id of stale.split(',').filter((each) => each !== '')) {
      void session.api.message(chat, id).then((message) => session.store.dispatch({ type: 'quoted', chat, id, message }), () => undefined)
    }
  }, [session, chat, stale])
}

/** Returns the imported part of a chat's message list, and functions that load messages of both parts. A thread has no such part. */
export function usePast(room: Room, inThread: boolean) {
  const session = useSession()
  const { id } = room.chat
  const [loaded, setLoaded] = useState<PastPage | null>(null)
  const isAtStart = !inThread && room.loaded && !room.hasOlder
  const quotesImport = Object.values(room.quoted).some((message) => message?.imported !== undefined)
  const { imports, problem } = useImports(id, isAtStart || loaded !== null || quotesImport)
  // While the window ends before the last imported message, it hides the chat's own.
  const shown = loaded?.has_newer === true || isAtStart ? loaded : null
  const current = useRef(shown)
  current.current = shown

  /** Changes with all that the messages depend on. It is empty if there are none. */
  const readable = imports?.filter((one) => one.problem === undefined).map((one) => `${one.id} ${one.message} ${room.chat.desk.past_name}`).join()
  const [loadedFor, setLoadedFor] = useState(readable)
  if (readable !== loadedFor) {
    setLoadedFor(readable)
    if (loadedFor !== undefined) setLoaded(null)
  }
  useStars(room, loaded !== null, setLoaded)
  useRequoting(room, imports)

  /** Requests a page. If it reaches the chat's own messages, the first of those are loaded too. */
  const fetchPage = useCallback(async (range: PastRange) => {
    const page = await session.api.imports.past(id, range)
    if (!page.has_newer) await session.loadFirst(id)
    return page
  }, [session, id])

  const needsEnd = isAtStart && loaded === null && readable !== undefined && readable !== ''
  useEffect(() => {
    if (!needsEnd) return undefined
    const stop = new AbortController()
    void session.attempt(session.api.imports.past(id, {}).then((page) => stop.signal.aborted || setLoaded((old) => old ?? page)))
    return () => stop.abort()
    // oxlint-disable-next-line exhaustive-deps -- other imports have another end
  }, [session, id, needsEnd, readable])

  /** The last range that scrolling has asked for. Each is requested once, so that a failure is not repeated at every frame. */
  const requested = useRef<{ window: PastPage; side: 'older' | 'newer' } | null>(null)
  const extend = useCallback((side: 'older' | 'newer') => {
    const window = current.current
    const edge = window?.messages.at(side === 'older' ? 0 : -1)?.id
    const isRequested = requested.current?.window === window && requested.current?.side === side
    if (window === null || edge === undefined || isRequested) return
    requested.current = { window, side }
    const page = fetchPage(side === 'older' ? { before: edge } : { after: edge })
    void session.attempt(page.then((more) => setLoaded((old) => old && extended(old, more, side, edge))))
  }, [session, fetchPage])

  /** Drops a window that hides the chat's own messages. */
  const uncover = useCallback(() => setLoaded((old) => (old?.has_newer === true ? null : old)), [])

  /** Loads a message with those around it, be it imported or not. */
  const loadMessage = useCallback((message: string, position: number | null) => session.attempt((async () => {
    if (current.current?.messages.some((each) => each.id === message) === true) return
    const isKnown = position !== null || session.store.get().rooms[id]?.messages.some((each) => each.id === message) === true
    const found = isKnown ? { position } : await session.api.message(id, message)
    if ('imported' in found) return setLoaded(await fetchPage({ around: message }))
    await session.loadMessage(id, message, found.position)
    uncover()
  })()), [session, id, fetchPage, uncover])

  /** Loads the newest messages. Returns nothing if they are there. */
  const loadLatest = useCallback(() => {
    uncover()
    return session.store.get().rooms[id]?.hasNewer === true ? session.loadLatest(id) : undefined
  }, [session, id, uncover])

  const loader = useMemo(() => ({ loadMessage, loadLatest, uncover }), [loadMessage, loadLatest, uncover])
  return { imports, problem, window: shown, extend, loader, listed: isAtStart || shown !== null ? imports ?? NO_IMPORTS : NO_IMPORTS }
}

export type Loader = ReturnType<typeof usePast>['loader']
