import { useEffect, useState } from 'react'
import { useSession } from '../state/context'
import { wakeChanges } from './wake'

export type WakeState = 'on' | 'off' | 'denied'

/** Returns whether this browser is subscribed to pushes, or null until that is known. The browser must have push. */
export function useWakeState(): WakeState | null {
  const { api } = useSession()
  const changes = wakeChanges.useValue()
  const [state, setState] = useState<WakeState | null>(null)
  useEffect(() => {
    // Reading the permission blocks on another process, which is too slow for every render.
    const stateOf = (on: boolean) => (Notification.permission === 'denied' ? 'denied' : on ? 'on' : 'off')
    api.wake().then(({ on }) => setState(stateOf(on))).catch(() => undefined) // the settings show a failure
  }, [api, changes])
  return state
}
