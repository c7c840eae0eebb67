/** The sound of a notification: two soft notes, made without a file. */

const NOTES_HZ = [784, 1175]
const NOTE_APART_S = 0.11
const NOTE_LASTS_S = 0.45
/** Messages that come faster than this share one sound. */
const PAUSE_MS = 2_000

let playedAt = -PAUSE_MS

/** Browsers let a page make sounds only after the user has clicked or typed in it. */
export const canChime = () => 'AudioContext' in globalThis && navigator.userActivation?.hasBeenActive === true

export function chime(): void {
  if (!canChime() || performance.now() - playedAt < PAUSE_MS) return
  playedAt = performance.now()
  const audio = new AudioContext()
  const notes = NOTES_HZ.map((frequency, index) => {
    const at = audio.currentTime + index * NOTE_APART_S
    const [note, volume] = [new OscillatorNode(audio, { frequency }), new GainNode(audio, { gain: 0 })]
    volume.gain.setTargetAtTime(0.15, at, 0.004)
    volume.gain.setTargetAtTime(0, at + 0.02, NOTE_LASTS_S / 6)
    note.connect(volume).connect(audio.destination)
    note.start(at)
    note.stop(at + NOTE_LASTS_S)
    return note
  })
  notes.at(-1)?.addEventListener('ended', () => void audio.close()) // an open one keeps the speakers awake
}
