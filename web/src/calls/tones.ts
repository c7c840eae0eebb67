/** The tones of calls. */
import { useEffect } from 'react'
import { useSession } from '../state/context'
import type { Session } from '../state/session'
import { mayPlay, play, repeat, type Tone } from '../ui/sound'

export const RING: Tone = { name: 'ring', notes: [[0, 784], [0.14, 988], [0.28, 1175], [0.7, 784], [0.84, 988], [0.98, 1175]], fadeS: 0.16, lastsS: 3, volume: 0.18 }
export const RING_BACK: Tone = { name: 'ring back', notes: [[0, 440], [0.45, 440]], fadeS: 0.2, lastsS: 3.5, volume: 0.08 }
/** A call that rings during another one. */
export const WAITING: Tone = { name: 'waiting', notes: [[0, 988], [0.2, 988]], fadeS: 0.05, lastsS: 5, volume: 0.1 }
export const JOINED: Tone = { name: 'joined', notes: [[0, 587], [0.12, 880]], fadeS: 0.1, lastsS: 0.75, volume: 0.12 }
export const LEFT: Tone = { name: 'left', notes: [[0, 659], [0.12, 440]], fadeS: 0.12, lastsS: 1, volume: 0.12 }

function unlessSilent(session: Session, sound: () => Promise<unknown>): void {
  if (mayPlay()) session.inBackground(session.api.notifications().then((chosen) => (chosen.sound ? sound() : undefined)))
}

/** Plays a tone, unless the user has turned sounds off. */
export const playOnce = (session: Session, tone: Tone) => unlessSilent(session, () => play(tone))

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
