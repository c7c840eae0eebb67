/** Hooks that give components the calls. */
import { useSyncExternalStore } from 'react'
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

/** Whether a message stands for a call that is going on; undefined if that is not known. Other messages hear nothing of calls. */
export function useGoesOn(message: Message | null): boolean | undefined {
  const { calls } = useSession()
  const line = message?.call === undefined ? null : message
  return useSyncExternalStore(line === null ? never : calls.subscribe, () =>
    (line === null || !calls.views.known ? undefined : calls.views.goingOn(line.chat)?.message === line.id))
}

/** Returns the chat that a call belongs to. */
export const useChat = (id: string | undefined) => useStore(({ rooms }) => (id === undefined ? undefined : rooms[id]?.chat))
