import { type ReactNode, useEffect, useMemo } from 'react'
import type { Chat } from '../api/types'
import { storedHues } from '../state/storage'
import { hashOf, Hues, huesOf } from '../ui/Avatar'
import { useStore } from '../state/context'

const accounts = new WeakMap<Chat['members'], string>()

/** Returns the accounts of a chat as one text. It is asked for at each change of the state. */
function accountsOf({ members }: Chat): string {
  const known = accounts.get(members) ?? members.map(({ account }) => account).sort().join(' ')
  accounts.set(members, known)
  return known
}

/** Returns the stored colours, with one for each newcomer. People who have left keep theirs. */
function assignHues(groups: string[][]): Map<number, number> {
  const hues = storedHues.get()
  for (const [account, hue] of huesOf(groups, hues)) hues.set(hashOf(account), hue)
  return hues
}

/** Gives each person one lasting colour everywhere in the page. A chat's colour depends on its id alone, so that it never changes. */
export function Colours({ children }: { children: ReactNode }) {
  const groups = useStore(({ rooms }) => Object.values(rooms).map(({ chat }) => accountsOf(chat)).join('\n'))
  const hues = useMemo(() => assignHues(groups.split('\n').filter(Boolean).map((group) => group.split(' '))), [groups])
  useEffect(() => storedHues.set(hues), [hues])
  const byAccount = useMemo(() => ({ get: (account: string) => hues.get(hashOf(account)) }), [hues])
  return <Hues value={byAccount}>{children}</Hues>
}
