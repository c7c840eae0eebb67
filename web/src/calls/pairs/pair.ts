/**
 * The connection between this page and that of one other device (spec/contents.md#pairs). The offerer begins a new round
 * whenever the voice stops. The old round plays on until the new one has connected.
 */
import type { CallSignal } from '../../api/calls'
import { Speaker } from '../speaker'
import { Round, type Tracks } from './round'

export const CHECK_MS = 250
/** Voice packets come every 20 ms, also in silence. */
export const STALL_MS = 1_500
/** How long an answered round may take to connect. It doubles each time, for slow lines. */
export const CONNECT_MS = { first: 5_000, longest: 20_000 } as const
/** An unanswered offer without a relay is made again, because the server may be back. */
export const REOFFER_MS = 4_000
/** So long without sound, a pair counts as failed, and no longer as connecting. */
export const FAILED_MS = 10_000
const SPEECH_LEVEL = 0.02
const SPEECH_MS = 500

/** `no relay`: it has failed, and this device does not reach the server's port for calls. */
export type PairState = 'connecting' | 'connected' | 'failed' | 'no relay'

export interface PairSetup {
  isOfferer: boolean
  relays: RTCIceServer[]
  send(signal: CallSignal): Promise<unknown>
  /** The voice has stopped, perhaps because the network has changed. */
  onStall(): void
  onChange(): void
}

export class Pair {
  readonly speaker: Speaker
  picture: MediaStream | null = null
  state: PairState = 'connecting'
  isSpeaking = false
  /** Without a microphone, the other side sends no packets. */
  isOtherMuted = false
  relays: RTCIceServer[]
  readonly #setup: PairSetup
  readonly #timer: ReturnType<typeof setInterval>
  #tracks: Tracks
  #live: Round | null = null
  #next: Round | null = null
  #nextDeadline = 0
  #connectMs: number = CONNECT_MS.first
  #packets = 0
  #heardAt = performance.now()
  #spokeAt = Number.NEGATIVE_INFINITY
  #hasReachedRelay = false
  #isRepairing = false
  #unsent: CallSignal | null = null
  #isSending = false
  #isClosed = false

  constructor(setup: PairSetup, tracks: Tracks) {
    this.#setup = setup
    this.#tracks = tracks
    this.relays = setup.relays
    this.speaker = new Speaker(setup.onChange)
    this.#timer = setInterval(() => void this.#check(), CHECK_MS)
    if (setup.isOfferer) this.#offer()
  }

  send(tracks: Tracks): void {
    this.#tracks = tracks
    for (const round of [this.#live, this.#next]) round?.send(tracks)
  }

  /** Handles the other side's latest signal. */
  accept({ round: id, sdp }: CallSignal): void {
    if (this.#isClosed) return
    const round = [this.#next, this.#live].find((each) => each?.id === id) ?? null
    if (!this.#setup.isOfferer) return (round ?? this.#beginRound(id)).accept('offer', sdp)
    const isLatest = round !== null && round === (this.#next ?? this.#live)
    if (!isLatest) return
    if (sdp === '' || round.isForeign(sdp)) return this.#offer()
    if (!round.hasRemote) this.#nextDeadline = performance.now() + this.#connectMs
    round.accept('answer', sdp)
  }

  close(): void {
    this.#isClosed = true
    clearInterval(this.#timer)
    this.speaker.stop()
    for (const round of [this.#live, this.#next]) round?.close()
    this.#live = null
    this.#next = null
  }

  #beginRound(id: string): Round {
    this.#next?.close()
    this.#next = new Round(id, this.relays, this.#tracks, {
      onDescription: (round) => this.#describe(round),
      onState: (round) => this.#followState(round),
    })
    return this.#next
  }

  #offer(): void {
    this.#beginRound(crypto.randomUUID()).offer()
    this.#nextDeadline = performance.now() + REOFFER_MS
  }

  #describe(round: Round): void {
    if (round !== (this.#next ?? this.#live)) return
    this.#hasReachedRelay ||= round.hasRelay
    this.#signal({ round: round.id, sdp: round.description })
  }

  /** Sends signals one after another, and skips those that a later one has replaced. */
  #signal(signal: CallSignal): void {
    this.#unsent = signal
    void this.#flush()
  }

  async #flush(): Promise<void> {
    const signal = this.#unsent
    if (signal === null || this.#isSending || this.#isClosed) return
    this.#isSending = true
    const isSent = await this.#setup.send(signal).then(() => true, () => false)
    this.#isSending = false
    if (!isSent) return // the next check retries
    if (this.#unsent === signal) this.#unsent = null
    await this.#flush()
  }

  #followState(round: Round): void {
    if (round !== this.#next || round.state !== 'connected') return
    const [sound, picture] = [round.receivedTrack('audio'), round.receivedTrack('video')]
    this.#live?.close()
    this.#live = round
    this.#next = null
    this.#connectMs = CONNECT_MS.first
    this.#packets = 0
    this.#heardAt = performance.now()
    if (sound !== undefined) this.speaker.play(sound)
    this.picture = picture === undefined ? null : new MediaStream([picture])
    this.#show('connected', false)
    this.#setup.onChange()
  }

  async #check(): Promise<void> {
    void this.#flush()
    await this.#listen()
    if (this.#isClosed) return
    const now = performance.now()
    const silence = now - this.#heardAt
    const isUp = this.#live !== null && silence < STALL_MS
    if (isUp) this.#isRepairing = false
    else if (this.#live !== null) this.#repair(this.#live)
    if (this.#setup.isOfferer) this.#replaceOverdueOffer(now)
    const failure = this.#hasReachedRelay ? 'failed' : 'no relay'
    const whileDown = silence < FAILED_MS ? 'connecting' : failure
    this.#show(isUp ? 'connected' : whileDown, isUp && now - this.#spokeAt < SPEECH_MS)
  }

  async #listen(): Promise<void> {
    const round = this.#live
    const heard = await round?.heard()
    if (heard === undefined || round !== this.#live) return
    const isQuietByChoice = this.isOtherMuted && round?.state === 'connected'
    if (heard.packets > this.#packets || isQuietByChoice) this.#heardAt = performance.now()
    if (heard.level > SPEECH_LEVEL) this.#spokeAt = performance.now()
    this.#packets = heard.packets
  }

  /** Begins a new round, or asks for one. */
  #repair(stalled: Round): void {
    if (this.#isRepairing) return
    this.#isRepairing = true
    this.#hasReachedRelay = false
    this.#setup.onStall()
    if (this.#next !== null) return
    if (this.#setup.isOfferer) this.#offer()
    else this.#signal({ round: stalled.id, sdp: '' })
  }

  /** An offer with a relay waits for its answer without a limit: the node delivers it when the link is back. */
  #replaceOverdueOffer(now: number): void {
    const round = this.#next
    if (round === null || now < this.#nextDeadline) return
    const awaitsAnswer = !round.hasRemote && round.hasRelay && round.state !== 'failed'
    if (awaitsAnswer) return
    if (round.hasRemote) this.#connectMs = Math.min(2 * this.#connectMs, CONNECT_MS.longest)
    this.#offer()
  }

  #show(state: PairState, isSpeaking: boolean): void {
    if (state === this.state && isSpeaking === this.isSpeaking) return
    this.state = state
    this.isSpeaking = isSpeaking
    this.#setup.onChange()
  }
}
