/** Web Audio with WebKit's rule: a context starts only during a tap, and resumes freely once it has run. */
import { vi } from 'vitest'

class Sound {
  /** The tones that were started, by their length in seconds. */
  readonly played: number[] = []
  readonly sources: EventTarget[] = []
  readonly contexts: { state: string }[] = []
  /** Whether the user is tapping now. */
  isTapping = true
  /** The system has taken the sound from the page, as a phone does from a hidden one. */
  isInterrupted = false
}

/** The page keeps its context from one test to the next, so the fakes report to the latest listener. */
let sound = new Sound()

class FakeContext {
  sampleRate = 100
  state = 'suspended'
  #hasRun = false

  constructor() {
    sound.contexts.push(this)
  }

  async resume(): Promise<void> {
    const isAllowed = !sound.isInterrupted && (this.#hasRun || sound.isTapping)
    if (!isAllowed) await new Promise(() => undefined)
    this.#hasRun = true
    this.state = 'running'
  }

  async suspend(): Promise<void> {
    this.state = 'suspended'
  }

  createBuffer(_: number, length: number) {
    return { duration: length / this.sampleRate, getChannelData: () => new Float32Array(length) }
  }
}

class FakeSource extends EventTarget {
  readonly #seconds: number

  constructor(_: FakeContext, { buffer }: { buffer: { duration: number } }) {
    super()
    this.#seconds = buffer.duration
  }

  connect = () => undefined
  disconnect = () => undefined
  stop = () => undefined

  start(): void {
    sound.played.push(this.#seconds)
    sound.sources.push(this)
  }
}

/** Installs the fakes in a page that the user has touched, and returns what it plays from now on. */
export function listen(): Sound {
  sound = new Sound()
  vi.stubGlobal('AudioContext', FakeContext)
  vi.stubGlobal('AudioBufferSourceNode', FakeSource)
  Object.defineProperty(navigator, 'userActivation', { configurable: true, value: { hasBeenActive: true } })
  return sound
}
