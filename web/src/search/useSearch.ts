import { useEffect, useState } from 'react'
import { problemOf } from '../api/request'
import type { Hit, Problem, SearchQuery, Skipped } from '../api/types'
import { importChanges } from '../imports/useImports'
import { useSession, useStore } from '../state/context'

/** Searches start when the user stops typing for this long. */
const PAUSE_MS = 120
/** So many hits are loaded first. Each further page doubles them, and is asked for with those before it: new messages shift nothing then. */
const FIRST_PAGE = 50
/** The last doubling that the node answers. */
const HITS_LIMIT = 1_600

interface Answer {
  /** The query as JSON; empty before the first search. */
  key: string
  hits: Hit[]
  /** Whether there are more than these. */
  more: boolean
  skipped: Skipped[]
  problem: Problem | null
}

const NOTHING: Answer = { key: '', hits: [], more: false, skipped: [], problem: null }

/** Whether a query says what to look for. The node rejects others. */
const isAsking = ({ q = '', from = '', files = false }: SearchQuery) => /[\p{L}\p{N}\p{So}]/u.test(q) || from !== '' || files

/** Whether messages are still being indexed, so that a later search finds more. */
export const isIndexing = (skipped: readonly Skipped[]) => skipped.some(({ problem }) => problem.code === 'indexing')

/** Returns the messages that fit a query, while the search is `active`. The last ones stay until new ones are there. */
export function useSearch(query: SearchQuery, active: boolean) {
  const session = useSession()
  const [answer, setAnswer] = useState(NOTHING)
  const erasures = useStore((state) => state.erasures)
  // A restart of the node and the end of a catch-up both invalidate the hits.
  const run = useStore((state) => state.run)
  const chatsCatchingUp = useStore((state) => Object.values(state.rooms).filter(({ chat }) => chat.catching_up !== undefined).length)
  const changedImports = importChanges.useValue()
  const key = JSON.stringify(query)
  const [grown, setGrown] = useState({ key, count: FIRST_PAGE })
  const count = grown.key === key ? grown.count : FIRST_PAGE
  useEffect(() => {
    const wanted = JSON.parse(key) as SearchQuery
    if (!active || !isAsking(wanted)) return setAnswer(NOTHING)
    let over = false
    const show = (hits: Hit[], skipped: Skipped[], problem: Problem | null) => !over && setAnswer({ key, hits: hits.slice(0, count), more: hits.length > count, skipped, problem })
    const search = () => session.api.search({ ...wanted, limit: count + 1 }).then(({ hits, skipped = [] }) => {
      show(hits, skipped, null)
      if (!over && isIndexing(skipped)) timer = setTimeout(search, PAUSE_MS)
    }, (error: unknown) => show([], [], problemOf(error)))
    let timer = setTimeout(search, PAUSE_MS)
    return () => {
      over = true
      clearTimeout(timer)
    }
  }, [session, key, count, active, erasures, run, chatsCatchingUp, changedImports])
  const canLoad = answer.more && answer.key === key && answer.hits.length < HITS_LIMIT
  return { ...answer, isStale: answer.key !== key, loadMore: canLoad ? () => setGrown({ key, count: 2 * answer.hits.length }) : undefined }
}
