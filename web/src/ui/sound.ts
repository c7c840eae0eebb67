/**
 * Plays the page's tones, which are made without a file. All share one audio context: WebKit starts a new one only during a tap,
 * but lets one that has run resume later. It is suspended between tones, because a running one keeps the speakers awake.
 */

export interface Tone {
  name: string
  /** When each note begins, in seconds, and its pitch. */
  notes: readonly (readonly [at: number, hz: number])[]
  /** In this time a note fades to about a third. */
  fadeS: number
  /** With the pause before it repeats. */
  lastsS: number
  volume: number
}

/** A note that begins at once clicks. */
const RISE_S = 0.005
/** A browser that withholds sound leaves `resume` pending. A Bluetooth speaker can take most of this time to wake. */
const RESUME_TIMEOUT_MS = 1_500

let context: AudioContext | undefined
/** How many callers need the context to run. */
let holders = 0
let didResume = false

/** Whether it is worth trying. Browsers let a page make sounds only after the user has clicked or typed in it. */
export const mayPlay = () => 'AudioContext' in globalThis && navigator.userActivation?.hasBeenActive === true

/** Returns the context, and the function that suspends it unless somebody else holds it. */
function hold(): [AudioContext, () => void] {
  context ??= new AudioContext()
  const audio = context
  holders++
  const release = () => {
    holders--
    if (holders === 0) audio.suspend().catch(() => undefined)
  }
  return [audio, release]
}

/** Resumes the context, and returns whether it runs in time. */
async function resume(audio: AudioContext): Promise<boolean> {
  didResume = await new Promise<boolean>((resolve) => {
    const timer = setTimeout(() => resolve(false), RESUME_TIMEOUT_MS)
    void audio.resume().then(() => resolve(true), () => resolve(false)).finally(() => clearTimeout(timer))
  })
  return didResume
}

/** Finds out whether a tone would be heard now. */
export async function isAudible(): Promise<boolean> {
  if (!mayPlay()) return false
  const [audio, release] = hold()
  return resume(audio).finally(release)
}

function unlock(): void {
  if (!didResume) void isAudible()
}

/** Resumes the context during the first tap or key, and during the next one whenever the browser has refused. */
export function unlockSoundOnGesture(): void {
  for (const type of ['click', 'touchend', 'keydown']) addEventListener(type, unlock, { capture: true, passive: true })
}

function sourceOf(audio: AudioContext, { notes, fadeS, lastsS, volume }: Tone, loop: boolean): AudioBufferSourceNode {
  const buffer = audio.createBuffer(1, lastsS * audio.sampleRate, audio.sampleRate)
  const note = (time: number, hz: number) => (time < 0 ? 0 : Math.min(1, time / RISE_S) * Math.exp(-time / fadeS) * Math.sin(2 * Math.PI * hz * time))
  const samples = buffer.getChannelData(0)
  samples.set(samples.map((_, index) => volume * notes.reduce((sum, [at, hz]) => sum + note(index / audio.sampleRate - at, hz), 0)))
  const source = new AudioBufferSourceNode(audio, { buffer, loop })
  source.connect(audio.destination)
  return source
}

/** Starts a tone, and returns whether it sounds. One that cannot is dropped, so that it does not sound at a later tap. */
export async function play(tone: Tone): Promise<boolean> {
  if (!mayPlay()) return false
  const [audio, release] = hold()
  const runs = await resume(audio)
  if (!runs) {
    release()
    return false
  }
  const source = sourceOf(audio, tone, false)
  source.addEventListener('ended', release)
  source.start()
  return true
}

/** Repeats a tone until the signal. It is one looping buffer, because a tab in the background has slow timers. */
export async function repeat(tone: Tone, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  const [audio, release] = hold()
  void resume(audio) // if the browser refuses, the tone sounds from the next tap on
  const source = sourceOf(audio, tone, true)
  source.start()
  await new Promise((resolve) => signal.addEventListener('abort', resolve))
  source.stop()
  source.disconnect()
  release()
}
