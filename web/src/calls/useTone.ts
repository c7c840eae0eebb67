import { useEffect } from 'react'
import { useSession } from '../state/context'
import { repeat, type Tone } from '../ui/sound'
import { unlessSilent } from './tones'

/** Plays a tone while `on`, unless the user has turned sounds off. Of several tabs, one plays it. */
export function useTone(tone: Tone, on: boolean): void {
  const session = useSession()
  useEffect(() => {
    if (!on) return undefined
    const stop = new AbortController()
    const { signal } = stop
    const inOneTab = () => navigator.locks?.request(tone.name, { signal }, () => repeat(tone, signal)) ?? repeat(tone, signal)
    unlessSilent(session, inOneTab)
    return () => stop.abort()
  }, [session, tone, on])
}
