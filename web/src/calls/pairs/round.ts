/** One attempt of a pair to connect: a WebRTC connection, and its side of the signalling. */
import { candidatesIn, connectionIn, hasRelayCandidate, withVoiceFormat } from './sdp'

export interface Tracks {
  sound: MediaStreamTrack | null
  picture: MediaStreamTrack | null
  /** Bits per second for the picture. */
  pictureRate: number
}

export interface RoundEvents {
  /** The own description is there, or has another candidate. */
  onDescription(round: Round): void
  onState(round: Round): void
}

/** What has arrived of the other side's voice. */
export interface Heard {
  packets: number
  /** From 0 to 1. */
  level: number
}

export class Round {
  readonly id: string
  readonly #peer: RTCPeerConnection
  readonly #events: RoundEvents
  readonly #knownCandidates = new Set<string>()
  /** The other side's connection, once its description has arrived. */
  #remote: string | undefined
  #steps: Promise<unknown> = Promise.resolve()
  #hasFailed = false
  #tracks: Tracks

  constructor(id: string, relays: RTCIceServer[], tracks: Tracks, events: RoundEvents) {
    this.id = id
    this.#tracks = tracks
    this.#events = events
    this.#peer = new RTCPeerConnection({ iceServers: relays, bundlePolicy: 'max-bundle' })
    this.#peer.addEventListener('icecandidate', ({ candidate }) => candidate?.candidate && events.onDescription(this))
    this.#peer.addEventListener('connectionstatechange', () => events.onState(this))
  }

  get state(): RTCPeerConnectionState {
    return this.#hasFailed ? 'failed' : this.#peer.connectionState
  }

  /** With the candidates so far. */
  get description(): string {
    return this.#peer.localDescription?.sdp ?? ''
  }

  get hasRelay(): boolean {
    return hasRelayCandidate(this.description)
  }

  get hasRemote(): boolean {
    return this.#remote !== undefined
  }

  /** Whether a description is of another connection than the one that this round has begun with. */
  isForeign(sdp: string): boolean {
    return this.#remote !== undefined && this.#remote !== connectionIn(sdp)
  }

  offer(): void {
    this.#enqueue(async () => {
      for (const kind of ['audio', 'video']) this.#peer.addTransceiver(kind)
      await this.#describe()
    })
  }

  /** Applies the other side's description. Of a later one, only the new candidates count: the fingerprint stays. */
  accept(type: 'offer' | 'answer', sdp: string): void {
    const isFirst = this.#remote === undefined
    const added = candidatesIn(sdp).filter((candidate) => !this.#knownCandidates.has(candidate))
    for (const candidate of added) this.#knownCandidates.add(candidate)
    this.#remote ??= connectionIn(sdp) ?? ''
    this.#enqueue(() => (isFirst ? this.#begin(type, sdp) : this.#addCandidates(added)))
  }

  send(tracks: Tracks): void {
    this.#tracks = tracks
    this.#enqueue(() => this.#applyTracks())
  }

  receivedTrack(kind: 'audio' | 'video'): MediaStreamTrack | undefined {
    return this.#transceiver(kind)?.receiver.track
  }

  async heard(): Promise<Heard> {
    const report = await this.#transceiver('audio')?.receiver.getStats().catch(() => undefined)
    const all: RTCInboundRtpStreamStats[] = [...(report?.values() ?? [])]
    const inbound = all.find(({ type }) => type === 'inbound-rtp')
    return { packets: inbound?.packetsReceived ?? 0, level: inbound?.audioLevel ?? 0 }
  }

  close(): void {
    this.#peer.close()
  }

  /** Runs steps in order. One that fails ends the round. */
  #enqueue(step: () => Promise<unknown>): void {
    this.#steps = this.#steps.then(step).catch(() => {
      if (this.#peer.signalingState === 'closed') return
      this.#hasFailed = true
      this.#events.onState(this)
    })
  }

  #transceiver(kind: 'audio' | 'video'): RTCRtpTransceiver | undefined {
    return this.#peer.getTransceivers().find(({ receiver }) => receiver.track.kind === kind)
  }

  async #begin(type: 'offer' | 'answer', sdp: string): Promise<void> {
    await this.#peer.setRemoteDescription({ type, sdp: withVoiceFormat(sdp) })
    if (type === 'offer') {
      for (const transceiver of this.#peer.getTransceivers()) transceiver.direction = 'sendrecv'
      await this.#describe()
    }
    await this.#applyTracks()
  }

  async #describe(): Promise<void> {
    await this.#peer.setLocalDescription()
    this.#events.onDescription(this)
  }

  /** A candidate that this browser cannot use does not end the round. */
  #addCandidates(candidates: string[]): Promise<unknown> {
    return Promise.allSettled(candidates.map((candidate) => this.#peer.addIceCandidate({ candidate, sdpMLineIndex: 0 })))
  }

  async #applyTracks(): Promise<void> {
    const { sound, picture, pictureRate } = this.#tracks
    const video = this.#transceiver('video')?.sender
    await Promise.all([this.#transceiver('audio')?.sender.replaceTrack(sound), video?.replaceTrack(picture)])
    const parameters = video?.getParameters()
    const [encoding] = parameters?.encodings ?? []
    if (parameters === undefined || encoding === undefined || encoding.maxBitrate === pictureRate) return
    encoding.maxBitrate = pictureRate
    await video?.setParameters(parameters).catch(() => undefined) // then the browser's own rate control decides
  }
}
