import { useCallback, useEffect, useState } from 'react'
import type { Account, Lock } from '../api/types'
import { useSession, useStore } from '../state/context'
import type { State } from '../state/state'

export interface AccountState {
  account: Account
  lock: Lock
  refresh: () => void
}

const hasServerInUse = ({ rooms }: State) => Object.values(rooms).some(({ chat }) => chat.members.some(({ server }) => server?.in_use === true))

/** Returns the account and how it is protected; null while that is loading. */
export function useAccount(): AccountState | null {
  const session = useSession()
  const device = useStore((state) => state.node?.device)
  const changes = useStore((state) => state.accountChanges)
  const isOpen = useStore((state) => state.connection === 'open')
  const usesServer = useStore(hasServerInUse) // the account has `server_file` only then
  const [state, setState] = useState<Omit<AccountState, 'refresh'> | null>(null)
  const [refreshes, setRefreshes] = useState(0)
  const refresh = useCallback(() => setRefreshes((count) => count + 1), [])
  useEffect(() => {
    if (device === undefined) return
    let gone = false
    // Without an answer, the page works without the account menu until it connects again.
    const load = async () => {
      const [account, lock] = await Promise.all([session.api.account(), session.api.lock()])
      if (!gone) setState({ account, lock })
    }
    load().catch(() => undefined)
    return () => {
      gone = true
    }
  }, [session, device, isOpen, usesServer, changes, refreshes])
  return state === null ? null : { ...state, refresh }
}
