/** Hooks that give components the state and the session. */
import { createContext, useContext, useMemo, useSyncExternalStore } from 'react'
import type { Chat, Member } from '../api/types'
import { can, type Capability } from './capabilities'
import { chatTitle, everybody } from './directory'
import type { Session } from './session'
import type { State } from './state'
import { displayNames, displayName } from '../text/namesakes'

export const SessionContext = createContext<Session | null>(null)

export function useSession(): Session {
  const session = useContext(SessionContext)
  if (session === null) throw new Error('no session around this component')
  return session
}

/** Returns a part of the state. `select` must not create a new object, or the component never stops rendering. */
export function useStore<T>(select: (state: State) => T): T {
  const { store } = useSession()
  return useSyncExternalStore(store.subscribe, () => select(store.get()))
}

/** Reports whether the node has a capability. */
export const useCan = (capability: Capability) => useStore((state) => can(state, capability))

/**
 * Returns the display names of a chat's members, by device. The map stays the same object while the names do, because all
 * messages render again when it changes.
 */
export function useNames(chat: Chat): Map<string, string> {
  const people = JSON.stringify(chat.members.map(({ device, account, name }) => ({ device, account, name })))
  const known = useStore((state) => everybody(state.rooms))
  return useMemo(() => displayNames(JSON.parse(people) as Pick<Member, 'device' | 'account' | 'name'>[], known), [people, known])
}

/** Returns a function that gives the name to show for a person. */
export function usePersonName(): (person: { account?: string; name: string }) => string {
  const names = displayNames([], useStore((state) => everybody(state.rooms)))
  return (person) => displayName(names, person)
}

/** Returns the title to show for a chat. */
export function useChatTitle(chat: Chat): string {
  return useStore((state) => chatTitle(state.rooms, chat))
}
