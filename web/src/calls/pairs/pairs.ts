/** The pairs of this page in one joining of a call. The page enforces removals here: it keeps only those that the node lists. */
import type { Caller } from '../../api/calls'
import type { SessionCore } from '../../state/sessionCore'
import { suspectNetwork } from '../../webapp/networkCheck'
import { Pair } from './pair'
import type { Tracks } from './round'

/** Bits per second for all copies of the user's picture together, and for one. A screen gets twice as much. */
const PICTURE_RATE = { all: 1_200_000, one: 700_000 } as const
const RETRY_MS = 1_000

export interface Sending {
  sound: MediaStreamTrack | null
  picture: MediaStreamTrack | null
  isScreen: boolean
}

export class Pairs {
  /** By the other side's session. */
  readonly all = new Map<string, Pair>()
  readonly #session: SessionCore
  readonly #chat: string
  readonly #own: string
  readonly #onChange: () => void
  /** The last signal that was requested, by session. */
  readonly #requested = new Map<string, string>()
  #wanted: readonly Caller[] = []
  #sending: Sending
  #relays: RTCIceServer[] | null = null
  #retry: ReturnType<typeof setTimeout> | undefined
  #isClosed = false

  constructor(session: SessionCore, chat: string, own: string, sending: Sending, onChange: () => void) {
    this.#session = session
    this.#chat = chat
    this.#own = own
    this.#sending = sending
    this.#onChange = onChange
    void this.#loadRelays()
  }

  /** Connects to these callers, and to no others. */
  keep(callers: readonly Caller[]): void {
    this.#wanted = callers
    const count = this.all.size
    for (const [session, pair] of this.all) {
      if (callers.some((caller) => caller.session === session)) continue
      pair.close()
      this.all.delete(session)
      this.#requested.delete(session)
    }
    if (this.#relays === null || this.#isClosed) return
    for (const caller of callers) this.#follow(caller, this.all.get(caller.session) ?? this.#open(caller.session, this.#relays))
    if (this.all.size !== count) this.send(this.#sending)
  }

  send(sending: Sending): void {
    this.#sending = sending
    for (const pair of this.all.values()) pair.send(this.#tracks())
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#retry)
    this.keep([])
  }

  #tracks(): Tracks {
    const { sound, picture, isScreen } = this.#sending
    const rate = Math.min(PICTURE_RATE.one, Math.round(PICTURE_RATE.all / Math.max(this.#wanted.length, 1)))
    return { sound, picture, pictureRate: isScreen ? 2 * rate : rate }
  }

  #open(other: string, relays: RTCIceServer[]): Pair {
    const pair = new Pair({
      isOfferer: this.#own < other, // both have twelve hexadecimal digits
      relays,
      send: (signal) => this.#session.api.calls.signal(this.#chat, this.#own, other, signal),
      onStall: () => {
        suspectNetwork()
        void this.#loadRelays()
      },
      onChange: this.#onChange,
    }, this.#tracks())
    this.all.set(other, pair)
    return pair
  }

  #follow({ session, muted, signal }: Caller, pair: Pair): void {
    pair.isOtherMuted = muted === true
    if (signal === undefined || this.#requested.get(session) === signal) return
    this.#requested.set(session, signal)
    const isLatest = () => this.#requested.get(session) === signal
    this.#session.api.calls.signalOf(this.#chat, session).then(
      (latest) => isLatest() && pair.accept(latest),
      () => isLatest() && this.#requested.delete(session) && this.#retrySoon(),
    )
  }

  /** A pair can do without relays on a direct path, so none is waited for. They are requested again until there is one. */
  async #loadRelays(): Promise<void> {
    const relays = await this.#session.api.calls.relays(this.#chat).catch(() => [])
    if (this.#isClosed) return
    if (relays.length > 0 || this.#relays === null) this.#relays = relays
    for (const pair of this.all.values()) pair.relays = this.#relays
    if (this.#relays.length === 0) this.#retrySoon()
    this.keep(this.#wanted)
    this.#onChange()
  }

  #retrySoon(): void {
    clearTimeout(this.#retry)
    this.#retry = setTimeout(() => void this.#loadRelays(), RETRY_MS)
  }
}
