/** The sound and the picture of another device in the call. It comes from this device’s own node. */
import type { CallAnswer } from '../api/calls'
import { Link } from './link'
import { Speaker } from './speaker'

export const FEED_RETRY_MS = 1_000

export class Feed {
  picture: MediaStream | null = null
  readonly speaker: Speaker
  readonly #exchange: (offer: string) => Promise<CallAnswer>
  readonly #onPicture: () => void
  #link: Link | null = null
  #retry: ReturnType<typeof setTimeout> | undefined

  constructor(exchange: (offer: string) => Promise<CallAnswer>, onPicture: () => void) {
    this.#exchange = exchange
    this.#onPicture = onPicture
    this.speaker = new Speaker(onPicture)
    void this.#open()
  }

  close(): void {
    clearTimeout(this.#retry)
    this.#link?.close()
    this.#link = null
    this.speaker.stop()
  }

  async #open(): Promise<void> {
    const link = new Link('recvonly')
    this.#link = link
    const again = () => {
      if (this.#link !== link) return
      this.close()
      this.#retry = setTimeout(() => void this.#open(), FEED_RETRY_MS)
    }
    try {
      await link.connect(this.#exchange, again)
    } catch {
      return again()
    }
    this.speaker.play(link.audio.receiver.track)
    this.picture = new MediaStream([link.video.receiver.track])
    this.#onPicture()
  }
}
