import { useEffect } from 'react'
import { problemOf } from '../api/request'
import type { Message } from '../api/types'
import { useSession } from '../state/context'
import { isGone } from '../state/gone'
import type { Room } from '../state/state'

/** Returns the pinned messages that are on this device. They are kept like quoted ones, so they follow edits, deletions and timers. */
export function usePinned(room: Room): Message[] {
  const session = useSession()
  const { id: chat, pins = [] } = room.chat
  const unasked = pins.filter((id) => room.quoted[id] === undefined).join(' ')
  useEffect(() => {
    for (const id of unasked.split(' ').filter(Boolean)) {
      const keep = (message: Message | null) => session.store.dispatch({ type: 'quoted', chat, id, message })
      keep(null)
      session.api.message(chat, id).then(keep, (error: unknown) => {
        const problem = problemOf(error)
        const isMissing = problem.code === 'unknown-message' // it may still come with the history
        if (!isMissing && problem.status !== undefined) session.report(problem)
      })
    }
  }, [session, chat, unasked])
  return pins.flatMap((id) => room.quoted[id] ?? []).filter((message) => !isGone(room, message, Date.now()))
}
