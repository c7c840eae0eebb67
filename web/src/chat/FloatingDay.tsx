import { type RefObject, useEffect, useRef, useState } from 'react'
import type { Row } from '../state/timeline'
import { dayName } from '../text/time'
import { belowOf, firstVisible } from './measures'

/** The day stays for this long after the list has come to rest. */
const SHOWN_MS = 1_500
/** A heading this close to the upper edge says the day itself. */
const NEAR_PX = 48

/** Returns the time of the day's heading under which a message stands. */
export function dayOf(rows: readonly Row[], message: string | undefined): string | null {
  const at = rows.findIndex((row) => row.key === message)
  return rows.slice(0, Math.max(0, at)).findLast((row) => row.kind === 'day')?.time ?? null
}

function isHeadingOnTop(box: HTMLElement): boolean {
  return [...box.querySelectorAll<HTMLElement>('.day')].some((heading) => Math.abs(heading.offsetTop - box.scrollTop - NEAR_PX / 4) < NEAR_PX)
}

/** Says which day is at the top of the list, while that moves. Screen readers have the headings. */
export function FloatingDay({ list, rows }: { list: RefObject<HTMLDivElement | null>; rows: readonly Row[] }) {
  const [day, setDay] = useState<string | null>(null)
  const latest = useRef(rows)
  latest.current = rows
  useEffect(() => {
    const box = list.current
    let timer: ReturnType<typeof setTimeout> | undefined
    const moved = () => {
      if (box === null) return
      setDay(belowOf(box) < NEAR_PX || isHeadingOnTop(box) ? null : dayOf(latest.current, firstVisible(box)?.dataset['message']))
      clearTimeout(timer)
      timer = setTimeout(() => setDay(null), SHOWN_MS)
    }
    box?.addEventListener('scroll', moved, { passive: true })
    return () => {
      box?.removeEventListener('scroll', moved)
      clearTimeout(timer)
    }
  }, [list])
  return day !== null && <div className="floating-day" aria-hidden="true" data-day={dayName(day, Date.now())} />
}
