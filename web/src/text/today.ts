/** Follows the day and the time zone, which change while a page stays open. */
import { useSyncExternalStore } from 'react'

/** No event tells of a new zone or of the end of a sleep. */
const LOOK_MS = 1_000

const read = () => `${new Date().toDateString()} ${new Date().getTimezoneOffset()} ${new Intl.DateTimeFormat().resolvedOptions().timeZone}`

let today = read()
let timer: ReturnType<typeof setInterval> | undefined
const listeners = new Set<() => void>()

function look(): void {
  const before = today
  today = read()
  if (today !== before) for (const listener of listeners) listener()
}

function subscribe(listener: () => void): () => void {
  if (listeners.size === 0) {
    look()
    timer = setInterval(look, LOOK_MS)
  }
  listeners.add(listener)
  return () => {
    listeners.delete(listener)
    if (listeners.size === 0) clearInterval(timer)
  }
}

/** A text that changes with the day and the zone. */
export const currentDay = () => today

/** Renders a component again on a new day and in a new zone. Its children follow, unless they are memoised. */
export const useToday = () => useSyncExternalStore(subscribe, currentDay)
