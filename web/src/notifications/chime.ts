/** The sound of a notification, and whether the page or the system makes it. */
import { isAudible, play, type Tone } from '../ui/sound'
import { isTouchScreen } from '../ui/touchScreen'

export const CHIME: Tone = { name: 'chime', notes: [[0, 784], [0.11, 1175]], fadeS: 0.085, lastsS: 0.6, volume: 0.15 }
/** Messages that come faster than this share one sound. */
const PAUSE_MS = 2_000

let last = { at: -PAUSE_MS, sounds: Promise.resolve(false) }

/** Plays two soft notes, and returns whether they sound. */
export function chime(): Promise<boolean> {
  if (performance.now() - last.at >= PAUSE_MS) last = { at: performance.now(), sounds: play(CHIME) }
  return last.sounds
}

/**
 * Makes the page's sound for a notification that the system is about to show. It returns false if the system has to make one instead.
 * A phone always does for a message: it may freeze a hidden page at any moment, and a silent notification does not vibrate.
 */
export async function soundForNotification(isRinging: boolean): Promise<boolean> {
  if (isRinging) return isAudible() // a call has a tone of its own
  return !isTouchScreen() && chime()
}
