import { useCallback, useEffect, useState } from 'react'
import type { Devices } from '../api/types'
import { useSession, useStore } from '../state/context'
import { type Adding, notAdding } from './adding'

export interface DevicesState {
  devices: Devices
  adding: Adding
  setAdding: (adding: Adding) => void
  setDevices: (devices: Devices) => void
  refresh: () => void
}

/**
 * Returns the devices of the account, and how far adding one has come; null while that is loading. The list is loaded again
 * when a device asks to be added, or one has changed.
 */
export function useDevices(): DevicesState | null {
  const session = useSession()
  const device = useStore((state) => state.node?.device)
  const changes = useStore((state) => state.accountChanges)
  const connection = useStore((state) => state.connection)
  const [devices, setDevices] = useState<Devices | null>(null)
  const [adding, setAdding] = useState(notAdding)
  const refresh = useCallback(() => session.inBackground(session.api.devices().then(setDevices)), [session])
  useEffect(() => {
    if (device !== undefined && connection === 'open') refresh()
  }, [device, connection, changes, refresh])
  return devices === null ? null : { devices, adding, setAdding, setDevices, refresh }
}
