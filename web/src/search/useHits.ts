import { useEffect, useState } from 'react'
import type { Hit } from '../api/types'
import { useSession, useStore } from '../state/context'
import { NO_FILTERS, queryOf } from './Filters'
import { useSearch } from './useSearch'

/** More hits are loaded when the user has stepped this close to the last one. */
const EARLY_HITS = 10

export const keyOf = (hit: Hit) => `${hit.chat} ${hit.message}`

/** What is searched for, what was found, and which hit the user is at. The query outlasts the panel. */
export function useHits(active: boolean) {
  const session = useSession()
  const chat = useStore((state) => state.selected)
  const [words, setWords] = useState('')
  const [filters, setFilters] = useState(NO_FILTERS)
  const query = queryOf(words, chat, filters)
  const found = useSearch(query, active)
  const { hits, loadMore } = found
  const [mark, setMark] = useState({ query: '', hit: '', isShown: false })
  const marked = mark.query === found.key ? hits.findIndex((hit) => keyOf(hit) === mark.hit) : -1
  const at = Math.max(0, marked)
  const isShown = marked >= 0 && mark.isShown
  useEffect(() => {
    if (at >= hits.length - EARLY_HITS) loadMore?.()
    // oxlint-disable-next-line exhaustive-deps -- once for each step
  }, [at, hits.length])

  /** Marks a hit, without showing it in its chat. */
  const point = (place: number) => {
    const hit = hits[place]
    if (hit !== undefined) setMark({ query: found.key, hit: keyOf(hit), isShown: false })
  }
  /** Shows a hit in its chat. Returns false if there is none at this place. */
  const show = (place: number) => {
    const hit = hits[place]
    if (hit === undefined) return false
    if (chat === null) setFilters({ ...filters, everywhere: true }) // the chat that opens must not narrow the search
    setMark({ query: found.key, hit: keyOf(hit), isShown: true })
    session.showMessage(hit.chat, hit.message, hit.position)
    return true
  }
  /** Returns where a step leads. The first one shows the marked hit. */
  const after = (by: 1 | -1) => (isShown || by < 0 ? at + by : at)
  return {
    ...found, words, setWords, filters, setFilters, everywhere: filters.everywhere || chat === null, at, isShown, point, show,
    canStep: (by: 1 | -1) => hits[after(by)] !== undefined,
    step: (by: 1 | -1) => void show(after(by)),
  }
}

export type Hits = ReturnType<typeof useHits>
