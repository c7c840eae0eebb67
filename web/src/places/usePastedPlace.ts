/** Has the node find the place in a text, so that the page and the shell read it alike. */
import { useCallback, useEffect, useRef, useState } from 'react'
import { problemOf } from '../api/request'
import type { Place, Problem } from '../api/types'
import { useSession } from '../state/context'

/** A text is read when the user stops typing for this long. */
export const PAUSE_MS = 400

interface Reading {
  place: (Place & { text: string }) | null
  problem: Problem | null
}

const UNREAD: Reading = { place: null, problem: null }

/** Returns the place or the problem of exactly this text; neither while the node has not answered. `readNow` skips the pause, or retries. */
export function usePastedPlace(text: string) {
  const session = useSession()
  const [answer, setAnswer] = useState({ text: '', reading: UNREAD })
  const requested = useRef('')
  const readNow = useCallback(() => {
    if (text.trim() === '') return
    requested.current = text
    const show = (reading: Reading) => requested.current === text && setAnswer({ text, reading })
    session.api.readPlace(text).then((place) => show({ place, problem: null }), (error: unknown) => show({ place: null, problem: problemOf(error) }))
  }, [session, text])
  useEffect(() => {
    const timer = setTimeout(readNow, PAUSE_MS)
    return () => clearTimeout(timer)
  }, [readNow])
  return { ...(answer.text === text ? answer.reading : UNREAD), readNow }
}
