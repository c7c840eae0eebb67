/** The tones of calls. */
import type { SessionCore } from '../state/sessionCore'
import { mayPlay, play, type Tone } from '../ui/sound'

export const RING: Tone = { name: 'ring', notes: [[0, 784], [0.14, 988], [0.28, 1175], [0.7, 784], [0.84, 988], [0.98, 1175]], fadeS: 0.16, lastsS: 3, volume: 0.18 }
export const RING_BACK: Tone = { name: 'ring back', notes: [[0, 440], [0.45, 440]], fadeS: 0.2, lastsS: 3.5, volume: 0.08 }
/** A call that rings during another one. */
export const WAITING: Tone = { name: 'waiting', notes: [[0, 988], [0.2, 988]], fadeS: 0.05, lastsS: 5, volume: 0.1 }
export const JOINED: Tone = { name: 'joined', notes: [[0, 587], [0.12, 880]], fadeS: 0.1, lastsS: 0.75, volume: 0.12 }
export const LEFT: Tone = { name: 'left', notes: [[0, 659], [0.12, 440]], fadeS: 0.12, lastsS: 1, volume: 0.12 }

/** Makes a sound, unless the user has turned sounds off. */
export function unlessSilent(session: SessionCore, sound: () => Promise<unknown>): void {
  if (mayPlay()) session.inBackground(session.api.notifications().then((chosen) => (chosen.sound ? sound() : undefined)))
}

/** Plays a tone, unless the user has turned sounds off. */
export const playOnce = (session: SessionCore, tone: Tone) => unlessSilent(session, () => play(tone))
