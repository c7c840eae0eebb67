/** What the user sends into a call: the microphone, and a camera or a screen. */
import type { CallPicture } from '../api/calls'
import type { Problem } from '../api/types'
import { microphoneProblem } from '../files/recording'
import { Capture, openCamera, openMicrophone, openScreen } from './devices'
import { cameraProblem, screenProblem } from './problems'

export class OwnMedia {
  readonly microphone = new Capture()
  readonly video = new Capture()
  muted = false
  picture: CallPicture = 'none'
  /** What is shown when the sharing of a screen ends. */
  #beforeScreen: CallPicture = 'none'
  #isMutedBySystem = false
  #listening = Promise.resolve(false)
  readonly #onChange: () => void
  readonly #report: (problem: Problem) => void

  constructor(onChange: () => void, report: (problem: Problem) => void) {
    this.#onChange = onChange
    this.#report = report
  }

  /** Opens the chosen microphone, and again when it is unplugged. Returns whether that worked; without one, the user is muted. */
  listen(): Promise<boolean> {
    this.#listening = this.#openMicrophone()
    return this.#listening
  }

  async #openMicrophone(): Promise<boolean> {
    this.microphone.close() // phones open only one at a time
    try {
      if (!(await this.microphone.open(openMicrophone, () => void this.listen()))) return this.#listening // a later one counts
    } catch (error) {
      this.#report(microphoneProblem(error))
    }
    const works = this.microphone.track !== null
    this.#followSystemMute(this.microphone.track)
    this.mute(this.muted || !works)
    return works
  }

  /** A phone takes the microphone from a page in the background. The others then see the user as muted. */
  #followSystemMute(track: MediaStreamTrack | null): void {
    track?.addEventListener('mute', () => {
      if (this.muted) return
      this.mute(true)
      this.#isMutedBySystem = true
    })
    track?.addEventListener('unmute', () => this.#isMutedBySystem && this.mute(false))
  }

  mute(muted: boolean): void {
    this.#isMutedBySystem = false
    const { track } = this.microphone
    this.muted = muted
    if (track !== null) track.enabled = !muted
    else if (!muted) void this.listen()
    this.#onChange()
  }

  /** The picture before stays until the new one is there. */
  async show(picture: CallPicture): Promise<void> {
    if (picture === 'none') {
      this.video.close()
      return this.#shows('none')
    }
    const isCamera = picture === 'camera'
    try {
      const onEnded = () => void (isCamera ? this.changeCamera() : this.stopSharing())
      if (await this.video.open(isCamera ? openCamera : openScreen, onEnded)) this.#shows(picture)
    } catch (error) {
      const problem = isCamera ? cameraProblem(error) : screenProblem(error)
      if (problem !== null) this.#report(problem)
      if (this.video.stream === null) this.#shows('none')
    }
  }

  /** Ends the sharing at once, and goes back to the camera if that was on. */
  async stopSharing(): Promise<void> {
    const next = this.#beforeScreen
    void this.show('none')
    if (next === 'camera') await this.show('camera')
  }

  /** Goes on with the chosen camera, if one is on. */
  async changeCamera(): Promise<void> {
    if (this.picture !== 'camera') return
    this.video.close()
    await this.show('camera')
  }

  close(): void {
    this.#listening = Promise.resolve(false)
    this.microphone.close()
    this.video.close()
  }

  #shows(picture: CallPicture): void {
    if (picture === 'screen' && this.picture !== 'screen') this.#beforeScreen = this.picture
    this.picture = picture
    this.#onChange()
  }
}
