/** The tones of calls. All are made without a file. */
import { useEffect } from 'react'
import { canChime } from '../notifications/chime'
import { useSession } from '../state/context'
import type { Session } from '../state/session'

interface Tone {
  name: string
  /** When each note begins, in seconds, and its pitch. */
  notes: readonly (readonly [at: number, hz: number])[]
  /** In this time a note fades to about a third. */
  fadeS: number
  /** With the pause before it repeats. */
  lastsS: number
  volume: number
}

export const RING: Tone = { name: 'ring', notes: [[0, 784], [0.14, 988], [0.28, 1175], [0.7, 784], [0.84, 988], [0.98, 1175]], fadeS: 0.16, lastsS: 3, volume: 0.18 }
export const RING_BACK: Tone = { name: 'ring back', notes: [[0, 440], [0.45, 440]], fadeS: 0.2, lastsS: 3.5, volume: 0.08 }
/** A call that rings during another one. */
export const WAITING: Tone = { name: 'waiting', notes: [[0, 988], [0.2, 988]], fadeS: 0.05, lastsS: 5, volume: 0.1 }
export const JOINED: Tone = { name: 'joined', notes: [[0, 587], [0.12, 880]], fadeS: 0.1, lastsS: 0.75, volume: 0.12 }
export const LEFT: Tone = { name: 'left', notes: [[0, 659], [0.12, 440]], fadeS: 0.12, lastsS: 1, volume: 0.12 }

/** A note that begins at once clicks. */
const RISE_S = 0.005

/** Plays once, or repeats until the signal. It is one looping buffer, because a tab in the background has slow timers. */
function play({ notes, fadeS, lastsS, volume }: Tone, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve()
  const audio = new AudioContext()
  const buffer = audio.createBuffer(1, lastsS * audio.sampleRate, audio.sampleRate)
  const note = (time: number, hz: number) => (time < 0 ? 0 : Math.min(1, time / RISE_S) * Math.exp(-time / fadeS) * Math.sin(2 * Math.PI * hz * time))
  const samples = buffer.getChannelData(0)
  samples.set(samples.map((_, index) => volume * notes.reduce((sum, [at, hz]) => sum + note(index / audio.sampleRate - at, hz), 0)))
  const source = new AudioBufferSourceNode(audio, { buffer, loop: signal !== undefined })
  source.connect(audio.destination)
  source.start()
  return new Promise((resolve) => {
    const close = () => resolve(audio.close())
    source.addEventListener('ended', close)
    signal?.addEventListener('abort', close)
  })
}

function unlessSilent(session: Session, sound: () => Promise<void>): void {
  if (canChime()) session.inBackground(session.api.notifications().then((chosen) => (chosen.sound ? sound() : undefined)))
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
    const inOneTab = () => navigator.locks?.request(tone.name, { signal }, () => play(tone, signal)) ?? play(tone, signal)
    unlessSilent(session, inOneTab)
    return () => stop.abort()
  }, [session, tone, on])
}
