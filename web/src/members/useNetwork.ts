import { useEffect, useState } from 'react'
import type { Network } from '../api/types'
import { useSession } from '../state/context'

/** How often to check who can reach this node, which can change while the dialog is open. */
const CHECK_MS = 15_000

/** Returns how this node is connected, and keeps that current; null until it is loaded. */
export function useNetwork(): Network | null {
  const session = useSession()
  const [network, setNetwork] = useState<Network | null>(null)
  useEffect(() => {
    const load = async () => setNetwork(await session.api.network())
    const check = () => session.inBackground(load())
    check()
    const timer = setInterval(check, CHECK_MS)
    return () => clearInterval(timer)
  }, [session])
  return network
}

/** Whether an invite link only works on the local network. */
export const isLocalOnly = (network: Network | null) => network?.reach === 'near' && network.search !== 'idle' && network.search !== 'starting'
