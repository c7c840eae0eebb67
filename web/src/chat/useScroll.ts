/**
 * Controls scrolling, and which rows are in the DOM. The list stays at the row that it has jumped to until the user scrolls, at the
 * end when new messages arrive, and otherwise in place: also when rows come and go, or get their size late.
 */
import { type MouseEvent, type RefObject, useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'react'
import { firstShown, ROWS_STEP, spanFrom, topAt } from '../state/span'
import type { Row } from '../state/timeline'
import { belowOf, firstVisible, lastVisible, type Measures, measure, whatMoved } from './measures'
import { usePlace } from './usePlace'
import { useResizes } from './useResizes'

/** The list counts as scrolled to the end within this distance. */
const NEAR_PX = 80
/** More rows are added within this distance from an edge. */
const EARLY_PX = 600
/** More messages are loaded when fewer rows than this are left to add. */
const EARLY_ROWS = 60
/** How long a message that was jumped to stays marked. */
const MARKED_MS = 2_500
/** How much to show above the "New" line. It is still visible when the list then goes to the end because that is near. */
const CONTEXT_PX = NEAR_PX
/** How much to show above the heading of what the user has unfolded. */
const HEADING_PX = 8
/** The key of the "New" line. */
const NEW_LINE = 'new'

/** A message, and how far below the list's upper edge it begins. Without that, it is in the middle. */
interface Place {
  message: string
  offset?: number
}

/** A row to scroll to, and whether to point it out. */
interface Target {
  key: string
  offset?: number | undefined
  point: boolean
}

interface ScrollOptions {
  list: RefObject<HTMLDivElement | null>
  rows: readonly Row[]
  /** Whether the first page is loaded. The list then opens at `first`. */
  loaded: boolean
  /** The message to open at. Without one, it is the "New" line, or else the end. */
  first?: Place | undefined
  hasNewer: boolean
  onOlder: () => void
  onNewer: () => void
}

/** What is on the screen. */
export interface View {
  /** The ids of the first message that is partly visible, and of the last one whose end is. */
  first: string | undefined
  last: string | undefined
  atEnd: boolean
  /** How the list came here: the user scrolled, it followed new messages, or it jumped. */
  by: 'scroll' | 'follow' | 'jump'
}

/** Scrolls to a row, and returns it if it is in the DOM. */
function place(box: HTMLElement, { key, offset }: Target): HTMLElement | null {
  const row = box.querySelector<HTMLElement>(key === NEW_LINE ? '.new-line' : `[data-message="${CSS.escape(key)}"]`)
  if (row === null) return null
  box.scrollTop = row.offsetTop - (key === NEW_LINE ? CONTEXT_PX : offset ?? Math.max(0, (box.clientHeight - row.offsetHeight) / 2))
  if (key === NEW_LINE && belowOf(box) < NEAR_PX) box.scrollTop = box.scrollHeight
  return row
}

/** Scrolls back to a heading that has left the list at its upper edge. */
function keepInView(box: HTMLElement, heading: Element | null): void {
  if (heading?.isConnected !== true) return
  const hidden = box.getBoundingClientRect().top + HEADING_PX - heading.getBoundingClientRect().top
  if (hidden > 0) box.scrollTop -= hidden
}

/** Marks a message for a moment, and gives it the focus, unless that is on a control for stepping on. */
function point(message: HTMLElement): void {
  const focus = () => void (document.activeElement?.closest('[data-keeps-focus]') ?? message.focus({ preventScroll: true }))
  focus()
  requestAnimationFrame(focus) // a dialog that is closing may give the focus back until then
  message.animate?.({ background: ['var(--accent-soft)', 'transparent'] }, { duration: MARKED_MS, easing: 'ease-in' })
}

export function useScroll({ list, rows, loaded, first, hasNewer, onOlder, onNewer }: ScrollOptions) {
  const [atEnd, setAtEnd] = useState(true)
  const [top, setTop] = useState<string | null>(null)
  /** Counts the jumps, so that the list looks where it is after each. */
  const [jumps, setJumps] = useState(0)
  const above = firstShown(rows, top, atEnd)
  const span = useMemo(() => spanFrom(rows, above), [rows, above])
  const now = useRef({ rows, following: true, opened: false, by: 'jump' as View['by'], loading: 0 })
  /** The row to scroll to. It may not be in the DOM yet. */
  const target = useRef<Target | null>(null)
  /** The row that the list has jumped to, until the user scrolls. */
  const held = useRef<Target | null>(null)
  /** The heading of what the user has unfolded, until the user scrolls or a message arrives. */
  const unfolded = useRef<Element | null>(null)
  const measures = useRef<Measures>(undefined)
  const seen = useRef<(Required<Place> & { atEnd: boolean }) | null>(null)
  const watcher = useRef<() => void>(undefined)
  const isJumping = useCallback(() => target.current !== null && now.current.rows.some((row) => row.key === target.current?.key), [])
  const { remember, keep } = usePlace(list)

  const follow = useCallback((following: boolean) => {
    now.current.following = following
    setAtEnd(following)
  }, [])

  const look = useCallback((box: HTMLElement) => {
    follow(belowOf(box) < NEAR_PX && span.below === 0 && !hasNewer)
    remember(box)
    measures.current = measure(box)
    const row = firstVisible(box)
    const message = row?.dataset['message']
    if (row !== undefined && message !== undefined) seen.current = { message, offset: row.offsetTop - box.scrollTop, atEnd: now.current.following }
    watcher.current?.()
  }, [span, hasNewer, follow, remember])

  /** Puts the list back where it belongs, after its rows or their sizes have changed. */
  const settle = useCallback((box: HTMLElement) => {
    if (held.current !== null && place(box, held.current) !== null) return
    held.current = null
    if (now.current.following) box.scrollTop = box.scrollHeight
    else keep(box)
    keepInView(box, unfolded.current)
  }, [keep])

  /** Scrolls to a row now, or when the rows change next. Returns whether it is in the DOM. */
  const jump = useCallback((to: Target) => {
    const box = list.current
    const row = box === null ? null : place(box, to)
    now.current.by = 'jump'
    target.current = row === null ? to : null
    held.current = to
    const at = now.current.rows.findIndex(({ key }) => key === to.key)
    if (box !== null && row !== null) {
      measures.current = measure(box) // the scroll event that follows is not the user's
      follow(false) // until the list has looked where it is
      if (to.point) point(row)
    } else if (at >= 0) {
      follow(false)
      setTop(topAt(now.current.rows, at - ROWS_STEP))
    }
    return row !== null
  }, [list, follow])

  useLayoutEffect(() => {
    const box = list.current
    if (box === null) return
    if (now.current.following && rows.at(-1)?.key !== now.current.rows.at(-1)?.key && now.current.loading === 0) {
      now.current.by = 'follow'
      held.current = null
      unfolded.current = null
    }
    now.current.rows = rows
    if (loaded && !now.current.opened) {
      now.current.opened = true
      target.current = { key: first?.message ?? NEW_LINE, offset: first?.offset, point: false }
    }
    if (!isJumping()) target.current = null
    if (target.current === null) settle(box)
    else if (!jump(target.current)) return
    look(box)
  }, [list, rows, span, jumps, loaded, first, isJumping, jump, settle, look])

  /** Follows up on a change of the list's position or size. It adds rows where the user is about to see them, and loads more in time. */
  const moved = useCallback(() => {
    const box = list.current
    if (box === null || isJumping()) return
    const cause = whatMoved(measures.current, measure(box))
    if (cause === 'layout') settle(box)
    if (cause === 'user') {
      now.current.by = 'scroll'
      held.current = null
      unfolded.current = null
    }
    look(box)
    const up = box.scrollTop < EARLY_PX
    const down = belowOf(box) < EARLY_PX
    if (up && span.above < EARLY_ROWS) onOlder()
    if (down && span.below < EARLY_ROWS) onNewer()
    const by = up && span.above > 0 ? -ROWS_STEP : down && span.below > 0 ? ROWS_STEP : 0
    if (!isJumping()) setTop(topAt(rows, span.above + by))
  }, [list, rows, span, isJumping, settle, look, onOlder, onNewer])
  useResizes(list, moved)
  // At the very top there is no further scroll event.
  useEffect(() => {
    const frame = requestAnimationFrame(moved)
    return () => cancelAnimationFrame(frame)
  }, [moved])

  /** Jumps to a message, the "New" line or the end, once the rows for it are loaded. What shows meanwhile is not on the screen. */
  const go = useCallback(async (to: Place | 'new' | 'end', loading?: Promise<unknown>) => {
    now.current.loading++
    await loading
    now.current.loading--
    const box = list.current
    if (box === null) return
    if (to === 'end') {
      now.current.by = 'jump'
      target.current = held.current = null
      unfolded.current = null
      follow(true)
      setTop(null)
      box.scrollTop = box.scrollHeight
      measures.current = measure(box)
    } else jump(to === 'new' ? { key: NEW_LINE, point: false } : { key: to.message, offset: to.offset, point: to.offset === undefined })
    setJumps((count) => count + 1)
  }, [list, jump, follow])

  /** Returns what is on the screen; null while the list is on its way to a row. */
  const view = useCallback((): View | null => {
    const box = list.current
    const { following, by, loading, opened } = now.current
    if (box === null || !opened || loading > 0 || isJumping()) return null
    return { first: firstVisible(box)?.dataset['message'], last: lastVisible(box)?.dataset['message'], atEnd: following, by }
  }, [list, isJumping])

  /** Sets the one function that hears when something else may be on the screen. */
  const watch = useCallback((listener: (() => void) | undefined) => void (watcher.current = listener), [])
  /** Returns where the list was when it last had messages. That is also known while it leaves the page. */
  const lastSeen = useCallback(() => seen.current, [])
  /** Handles a click in the list, in the capture phase: a fold that it opens is still closed then. */
  const clicked = useCallback(({ target: pressed }: MouseEvent) => {
    unfolded.current = pressed instanceof Element ? pressed.closest('.fold-button[aria-expanded="false"]') : null
  }, [])
  return { atEnd, span, moved, clicked, go, view, watch, lastSeen }
}

export type Scroll = ReturnType<typeof useScroll>
