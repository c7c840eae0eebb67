/** Records from the microphone, and measures the length and the loudness meanwhile. */
import { inApp } from '../android/port'
import type { Problem } from '../api/types'
import { finish } from '../remux/finish'
import { t } from '../words/words'
import { releaseMicrophone, takeMicrophone } from './soundOwner'
import { type Level, type Sound, waveformOf } from './waveform'

/** Whether the browser can record sound. */
export const canRecord = () => typeof MediaRecorder !== 'undefined'

/** Clear for speech, and 20 minutes are still a file that reaches everybody by itself. */
const BITS_PER_SECOND = 32_000
const MEASURE_EVERY_MS = 80
/** A recording that was forgotten stops after an hour. It is kept, and not sent. */
const LONGEST_MS = 3_600_000

/** A recording whose size matters is measured this often. It stops in time for one more part, also at four times the bit rate. */
const PART_MS = 1_000
const LAST_PART_BYTES = 20_000

/** How far a recording has come. */
export interface Progress {
  ms: number
  /** Its size and its length when it was last measured. */
  bytes: number
  measuredMs: number
}

/** The container adds a little to the bit rate. */
const BYTES_PER_MS = (1.05 * BITS_PER_SECOND) / 8_000
/** Before this, the header would spoil the measured rate. */
const STEADY_AFTER_MS = 10_000

/** Returns the length in milliseconds at which a recording comes near a size. A browser may ignore the bit rate that it is asked for. */
export function lengthLimit(maxBytes: number, { bytes, measuredMs }: Progress): number {
  const rate = Math.max(BYTES_PER_MS, bytes / Math.max(measuredMs, STEADY_AFTER_MS))
  return Math.min(LONGEST_MS, (maxBytes - LAST_PART_BYTES) / rate)
}

export interface Recorded {
  file: File
  sound: Sound
}

interface Listener {
  onLevels: (levels: readonly Level[], progress: Progress) => void
  /** A recording that is discarded need not be finished. */
  isDiscarded: () => boolean
  /** Also called if the microphone goes away. null: nothing was recorded. */
  onEnd: (recorded: Recorded | null) => void
}

/** Returns a recording as a file. The parts know its format: Firefox's recorder forgets it when it stops. */
function voiceFile(parts: Blob[], recorderType: string): File {
  const known = parts.find(({ type }) => type !== '')?.type ?? recorderType
  const format = /^\w+\/(\w+)/u.exec(known)?.[1] ?? 'webm'
  return new File(parts, `${t('Voice message')}.${format === 'mp4' ? 'm4a' : format}`, { type: `audio/${format}` })
}

/** Returns a recording as a finished file, unless that would be too large. The reader's page then finishes it. */
async function finishedFile(recording: File, maxBytes: number): Promise<File> {
  const finished = await finish(recording)
  return finished.size > maxBytes ? recording : new File([finished], recording.name, { type: recording.type })
}

/** Firefox would choose Ogg, which `finish` cannot read. An empty text leaves it to the browser. */
const format = () => (MediaRecorder.isTypeSupported('audio/ogg') ? 'audio/webm' : '')

/** Measures how loud a stream is now, from 0 to 1. Web Audio can be turned off: then it is always 0. */
function meter(stream: MediaStream): { level: () => number; close: () => void } {
  if (typeof AudioContext === 'undefined') return { level: () => 0, close: () => undefined }
  const context = new AudioContext()
  const analyser = new AnalyserNode(context, { fftSize: 4096 }) // about the time between two measurements
  context.createMediaStreamSource(stream).connect(analyser)
  const samples = new Float32Array(analyser.fftSize)
  const level = () => {
    analyser.getFloatTimeDomainData(samples)
    const mean = Math.sqrt(samples.reduce((sum, sample) => sum + sample * sample, 0) / samples.length)
    return Math.min(1, 1.8 * Math.sqrt(mean)) // ears hear quiet sounds louder than they are
  }
  return { level, close: () => void context.close() }
}

/** A call has the microphone. */
class InCall extends Error {}

/**
 * Starts to record, and returns the function that stops it; undefined if a call began while the browser asked. A later call stops it,
 * and so does coming near `maxBytes`. Its size is measured only if `isMeasured`.
 */
export async function record({ onLevels, isDiscarded, onEnd }: Listener, maxBytes = Infinity, isMeasured = maxBytes < Infinity): Promise<(() => void) | undefined> {
  let [isOusted, stream] = [false, null as MediaStream | null]
  const user = { giveWay: () => void (isOusted = true) }
  const release = () => {
    stream?.getTracks().forEach((track) => track.stop())
    releaseMicrophone(user)
  }
  if (!takeMicrophone(user)) throw new InCall()
  try {
    stream = await navigator.mediaDevices.getUserMedia({ audio: true })
    if (isOusted) return void release()
    const recorder = new MediaRecorder(stream, { audioBitsPerSecond: BITS_PER_SECOND, mimeType: format() })
    const loudness = meter(stream)
    const stop = () => void (recorder.state !== 'inactive' && recorder.stop())
    const parts: Blob[] = []
    const levels: Level[] = []
    recorder.start(isMeasured ? PART_MS : undefined)
    let measured = { bytes: 0, measuredMs: 0 }
    const begin = performance.now()
    const timer = setInterval(() => {
      const at = performance.now() - begin
      levels.push({ at, level: loudness.level() })
      const progress = { ...measured, ms: at }
      onLevels(levels, progress)
      if (at >= lengthLimit(maxBytes, progress)) stop()
    }, MEASURE_EVERY_MS)
    recorder.addEventListener('dataavailable', ({ data }) => {
      parts.push(data)
      measured = { bytes: measured.bytes + data.size, measuredMs: performance.now() - begin }
      if (measured.bytes > maxBytes - LAST_PART_BYTES) stop()
    })
    recorder.addEventListener('stop', async () => {
      const length = Math.min(LONGEST_MS, Math.max(1, Math.round(performance.now() - begin)))
      clearInterval(timer)
      release()
      loudness.close()
      const sound = { voice: true, duration_ms: length, waveform: waveformOf(levels, length) }
      const recording = voiceFile(parts, recorder.mimeType)
      if (recording.size === 0 || isDiscarded()) return onEnd(null)
      onEnd({ file: await finishedFile(recording, maxBytes), sound })
    })
    user.giveWay = stop
    return stop
  } catch (error) {
    release()
    throw error
  }
}

/** Says why `record` has failed, and what helps. */
export function microphoneProblem(error: unknown): Problem {
  const code = 'microphone'
  if (error instanceof InCall) return { code, title: t('You can’t record during a call'), detail: t('Hang up, then try again.') }
  const name = (error as Partial<DOMException> | null)?.name
  if (name === 'NotAllowedError' || name === 'SecurityError') {
    const detail = inApp() ? t('Allow it for DeMes in Android’s settings, then try again.') : t('Allow it for this page in your browser, then try again.')
    return { code, title: t('DeMes isn’t allowed to use the microphone'), detail }
  }
  if (name === 'NotFoundError') return { code, title: t('No microphone was found'), detail: t('Connect one, then try again.') }
  return { code, title: t('The microphone can’t be used'), detail: t('Another program may be using it. Close that, then try again.') }
}
