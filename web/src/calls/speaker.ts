/** Plays the voice of one other device. It is outside the document, so it lasts whatever the page shows. */
import { errorName, playOnSpeaker } from './devices'

export class Speaker {
  /** The browser plays nothing before the user has tapped. */
  isBlocked = false
  readonly #sound = new Audio()
  readonly #onChange: () => void

  constructor(onChange: () => void) {
    this.#onChange = onChange
    this.followDevice()
  }

  followDevice(): void {
    void playOnSpeaker(this.#sound)
  }

  /** The track gets a stream of its own, so that the voice never waits for a late picture. */
  play(track: MediaStreamTrack): void {
    this.#sound.srcObject = new MediaStream([track])
    this.resume()
  }

  resume(): void {
    if (this.#sound.srcObject === null) return
    this.#sound.play().then(() => this.#setBlocked(false), (error: unknown) => this.#setBlocked(errorName(error) === 'NotAllowedError'))
  }

  stop(): void {
    this.#sound.srcObject = null
  }

  #setBlocked(isBlocked: boolean): void {
    if (this.isBlocked === isBlocked) return
    this.isBlocked = isBlocked
    this.#onChange()
  }
}
