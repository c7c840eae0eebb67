import { type ReactNode, useMemo } from 'react'
import type { Chat } from '../api/types'
import { Hues, huesOf } from '../ui/Avatar'
import { useStore } from './context'

const accounts = new WeakMap<Chat['members'], string>()

/** Returns the accounts of a chat as one text. It is asked for at each change of the state. */
function accountsOf({ members }: Chat): string {
  const known = accounts.get(members) ?? members.map(({ account }) => account).sort().join(' ')
  accounts.set(members, known)
  return known
}

/** Gives each person the same colour everywhere in the page. A chat's colour depends on its id alone, so that it never changes. */
export function Colours({ children }: { children: ReactNode }) {
  const groups = useStore(({ rooms }) => Object.values(rooms).map(({ chat }) => accountsOf(chat)).join('\n'))
  const hues = useMemo(() => huesOf(groups.split('\n').map((group) => group.split(' '))), [groups])
  return <Hues value={hues}>{children}</Hues>
}
