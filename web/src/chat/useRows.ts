/** Joins the imported messages and the chat's own into the rows of one list. */
import { useCallback, useMemo } from 'react'
import type { Message } from '../api/types'
import { isOfDeletedImport, pastRows } from '../imports/pastWindow'
import { usePast } from '../imports/usePast'
import { useSession } from '../state/context'
import { listedHostChanges } from '../state/host'
import type { Room } from '../state/state'
import { grouped, timeline } from '../state/timeline'
import { useToday } from '../text/today'

/** Returns the same array while its content is the same, because all rows are rebuilt when it changes. */
function useStable<T>(list: readonly T[]): T[] {
  const json = JSON.stringify(list)
  return useMemo(() => JSON.parse(json) as T[], [json])
}

export function useRows(room: Room, inThread: boolean, isMine: (message: Message) => boolean) {
  const session = useSession()
  const { chat: { id }, hasOlder, hasNewer, loaded, changes, notices, outbox, newAfter, newSkips } = room
  const { window: past, listed: listedImports, imports, problem, extend, loader } = usePast(room, inThread)
  const isOnlyPast = past?.has_newer === true
  const today = useToday()
  const hostChanges = useStable(loaded && !inThread ? listedHostChanges(room.chat) : [])
  const gaps = useStable(room.chat.gaps ?? [])
  const ownRows = useMemo(
    () => timeline({ messages: room.messages, changes: loaded ? changes : [], hostChanges, gaps, notices, outbox, newAfter, newSkips, hasOlder, hasNewer }, isMine),
    // oxlint-disable-next-line exhaustive-deps, memo-dependencies -- where a day begins depends on the zone
    [room.messages, loaded, changes, hostChanges, gaps, notices, outbox, newAfter, newSkips, hasOlder, hasNewer, isMine, today],
  )
  // oxlint-disable-next-line exhaustive-deps, memo-dependencies -- the same
  const importedRows = useMemo(() => grouped(pastRows(past, listedImports), isMine), [past, listedImports, isMine, today])
  const rows = useMemo(() => (isOnlyPast ? importedRows : [...importedRows, ...ownRows]), [isOnlyPast, importedRows, ownRows])

  const listed = useMemo(() => [...(past?.messages ?? []), ...room.messages], [past, room.messages])
  /** By id, with those that are only quoted. */
  const messages = useMemo(() => {
    // A reply may name an imported message by another id than its own.
    const quoted = Object.entries(room.quoted).flatMap(([named, message]) => (message === null || isOfDeletedImport(message, imports) ? [] : [[named, message] as const]))
    return new Map([...quoted, ...listed.map((message) => [message.id, message] as const)])
  }, [room.quoted, listed, imports])

  const hasOlderPast = past?.has_older
  const onOlder = useCallback(() => {
    if (hasOlderPast === true) extend('older')
    else if (hasOlderPast === undefined && hasOlder) void session.loadOlder(id)
  }, [session, id, hasOlderPast, hasOlder, extend])
  const onNewer = useCallback(() => {
    if (isOnlyPast) extend('newer')
    else if (hasNewer) void session.loadNewer(id)
  }, [session, id, isOnlyPast, hasNewer, extend])

  return {
    rows, listed, messages, onOlder, onNewer, loader, hasOlder: hasOlderPast ?? hasOlder, hasNewer: isOnlyPast || hasNewer,
    hasPast: !inThread && (imports?.length ?? 0) > 0,
    importsProblem: problem?.status === undefined ? null : problem, // the connection pill shows the others
  }
}
