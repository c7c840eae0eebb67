/** Hooks that give components the calls. */
import { useCallback, useSyncExternalStore } from 'react'
import type { Message } from '../api/types'
import { useSession, useStore } from '../state/context'
import { everybody } from '../state/directory'
import { displayName, displayNames } from '../text/namesakes'
import { t } from '../words/words'
import type { Calls } from './calls'

/** Returns something about the calls. `select` must not create a new object. */
export function useCalls<T>(select: (calls: Calls) => T): T {
  const { calls } = useSession()
  return useSyncExternalStore(calls.subscribe, () => select(calls))
}

/** Says who is calling, while a call rings. */
export function useWhoCalls(): string | undefined {
  const caller = useCalls((calls) => calls.ringing()?.people[0])
  const name = useStore(({ gate, rooms }) => (caller === undefined || gate.kind !== 'ready' ? undefined : displayName(displayNames([], everybody(rooms)), caller)))
  if (name === undefined) return undefined
  return caller?.picture === 'camera' ? t('Video call from {name}', { name }) : t('{name} is calling', { name })
}

const never = () => () => undefined

/** How long a call rings. */
const RINGS_MS = 45_000
/** Browsers round their clocks, so a timer can seem early. */
const TIMER_SLACK_MS = 200

/** Returns for how much longer a call without a recorded end may be ringing. A caller's clock that is far ahead proves nothing. */
function ringTimeLeft(line: Message | null): number {
  if (line === null || line.call?.ended === true) return 0
  const age = Date.now() - Date.parse(line.sent_at)
  return Math.abs(age) < RINGS_MS ? RINGS_MS - age : 0
}

/**
 * Whether a message stands for a call that is going on; undefined if that is not known. A line can arrive long before the caller's
 * presence, for example by mail, so a new one is over only once its end is recorded. Other messages hear nothing of calls.
 */
export function useGoesOn(message: Message | null): boolean | undefined {
  const { calls } = useSession()
  const line = message?.call === undefined ? null : message
  const subscribe = useCallback((changed: () => void) => {
    const left = ringTimeLeft(line)
    const timer = left > 0 ? setTimeout(changed, left + TIMER_SLACK_MS) : undefined
    const unsubscribe = calls.subscribe(changed)
    return () => {
      clearTimeout(timer)
      unsubscribe()
    }
  }, [calls, line])
  return useSyncExternalStore(line === null ? never : subscribe, () => {
    if (line === null || !calls.views.known) return undefined
    if (calls.views.goingOn(line.chat)?.message === line.id) return true
    return ringTimeLeft(line) > 0 ? undefined : false
  })
}

/** Returns the chat that a call belongs to. */
export const useChat = (id: string | undefined) => useStore(({ rooms }) => (id === undefined ? undefined : rooms[id]?.chat))
