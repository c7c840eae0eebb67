/** A browser with WebRTC and devices, and a node with calls, for tests. */
import { vi } from 'vitest'
import type { CallChange, Caller, CallOffer, CallView } from '../api/calls'
import type { Api } from '../api/client'
import { ApiError, unreachable } from '../api/request'
import type { Session } from '../state/session'

export class FakeTrack extends EventTarget {
  enabled = true
  contentHint = ''
  live = true
  readonly device: string
  constructor(device: string) {
    super()
    this.device = device
  }

  stop = () => void (this.live = false)

  /** The device is unplugged, or the user stops it in the browser. */
  end(): void {
    this.stop()
    this.dispatchEvent(new Event('ended'))
  }
}

class FakeStream {
  readonly getTracks: () => FakeTrack[]
  constructor(tracks: FakeTrack[]) {
    this.getTracks = () => tracks
  }
}

export class FakeBrowser {
  tracks: FakeTrack[] = []
  peers: FakePeer[] = []
  sounds: { sinkId: string }[] = []
  devices = [['audioinput', 'headset'], ['audiooutput', 'speaker'], ['videoinput', 'webcam']].map(([kind, id]) => ({ kind, deviceId: id, label: id }))
  readonly mediaDevices = Object.assign(new EventTarget(), {
    enumerateDevices: async () => this.devices,
    getDisplayMedia: () => this.#open('screen'),
    getUserMedia: async ({ audio, video }: Partial<Record<'audio' | 'video', { deviceId?: { exact: string } }>>) => {
      const exact = (audio ?? video)?.deviceId?.exact
      if (exact !== undefined && !this.devices.some(({ deviceId }) => deviceId === exact)) throw new DOMException('', 'OverconstrainedError')
      return this.#open(exact ?? (audio === undefined ? 'camera' : 'microphone'))
    },
  })

  /** What the user says to the browser's question. */
  permission: () => Promise<void> = () => Promise.resolve()
  /** Whether packets reach the node. */
  connects = true

  constructor() {
    const { peers, sounds } = this
    const connects = () => this.connects
    vi.stubGlobal('RTCPeerConnection', function () { return peers[peers.push(new FakePeer(connects)) - 1] })
    vi.stubGlobal('MediaStream', FakeStream)
    vi.stubGlobal('Audio', function () {
      const sound = { sinkId: '', play: () => Promise.resolve(), setSinkId: async (id: string) => void (sound.sinkId = id) }
      sounds.push(sound)
      return sound
    })
    Object.defineProperty(navigator, 'mediaDevices', { configurable: true, value: this.mediaDevices })
    Object.defineProperty(HTMLMediaElement.prototype, 'srcObject', { configurable: true, writable: true, value: null })
  }

  /** The devices that are switched on. */
  on = () => this.tracks.filter(({ live }) => live).map(({ device }) => device)
  open = (direction: string) => this.peers.filter((peer) => peer.direction === direction && peer.connectionState === 'connected')
  /** The devices whose tracks go to the node. */
  sent = () => this.open('sendonly').flatMap(({ senders }) => senders.flatMap(({ track }) => (track?.live === true && track.enabled ? [track.device] : [])))

  unplug(id: string): void {
    this.devices = this.devices.filter(({ deviceId }) => deviceId !== id)
    for (const track of this.tracks) if (track.live && track.device === id) track.end()
    this.mediaDevices.dispatchEvent(new Event('devicechange'))
  }

  async #open(device: string): Promise<FakeStream> {
    await this.permission()
    this.tracks.push(new FakeTrack(device))
    return new FakeStream(this.tracks.slice(-1))
  }
}

class FakePeer extends EventTarget {
  connectionState = 'new'
  direction = ''
  senders: { track: FakeTrack | null }[] = []
  readonly #connects: () => boolean
  constructor(connects: () => boolean) {
    super()
    this.#connects = connects
  }

  addTransceiver(kind: string, { direction }: { direction: string }) {
    const sender = { track: null as FakeTrack | null, replaceTrack: async (track: FakeTrack | null) => void (sender.track = track) }
    this.direction = direction
    this.senders.push(sender)
    return { sender, receiver: { track: new FakeTrack(kind) } }
  }

  createOffer = async () => ({ sdp: 'offer' })
  setLocalDescription = async () => undefined
  setRemoteDescription = async () => this.become(this.#connects() ? 'connected' : 'connecting')
  close = () => void (this.connectionState = 'closed')

  become(state: string): void {
    this.connectionState = state
    this.dispatchEvent(new Event('connectionstatechange'))
  }
}

export const caller = (name: string, more: Partial<Caller> = {}): Caller => ({ device: `dev-${name}`, account: `acc-${name}`, name, session: name, ...more })

/** Alice's node. */
export class FakeNode {
  offers: CallOffer[] = []
  declined: string[] = []
  runs = true
  #views = new Map<string, CallView>()
  #serial = 0
  readonly #session: Session

  constructor(session: Session) {
    this.#session = session
    const calls: Api['calls'] = {
      list: () => this.#answer(() => [...this.#views.values()].filter(({ people }) => people.length > 0)),
      get: (chat) => this.#answer(() => this.view(chat)),
      join: (chat, offer) => this.#answer(() => ({ answer: 'answer', session: this.join(chat, offer) })),
      feed: (_, of) => this.#answer(() => ({ answer: 'answer', session: of })),
      relays: () => this.#answer(() => []),
      signal: () => this.#answer(() => undefined),
      signalOf: () => this.#answer(() => ({ round: '', sdp: '' })),
      change: (chat, change) => this.#answer(() => this.#enter(chat, this.view(chat).session ?? '', change)),
      leave: (chat, joining) => this.#answer(() => void (this.view(chat).session === joining && this.drop(chat))),
      decline: (chat) => this.#answer(() => void this.declined.push(chat)),
    }
    const known = { calls, imports: { status: async () => ({ running: [] }) }, notifications: async () => ({ sound: true }) }
    Object.defineProperty(session, 'api', { value: new Proxy(known, { get: (all, name) => all[name as keyof typeof known] ?? (() => new Promise(() => undefined)) }) })
    this.#connection('open')
  }

  view = (chat = 'c1'): CallView => this.#views.get(chat) ?? { chat, serial: 0, people: [] }
  own = (chat = 'c1') => this.view(chat).people.find(({ name }) => name === 'alice')

  set(change: Partial<CallView>, chat = 'c1'): CallView {
    const view = { ...this.view(chat), ended: undefined, cut_off: undefined, ...change, serial: ++this.#serial }
    this.#views.set(chat, view)
    this.#session.calls.views.take(view)
    return view
  }

  join(chat: string, offer: CallOffer): string {
    const isOver = this.view(chat).people.length === 0 || (offer.message !== undefined && offer.message !== this.view(chat).message)
    if (offer.resume === true && isOver) throw new ApiError({ code: 'no-call', title: 'There is no call', detail: '' })
    const joining = `own ${this.offers.push(offer)}`
    this.#enter(chat, joining, offer)
    return joining
  }

  /** Takes the device out of a call. */
  drop(chat = 'c1', ended?: CallView['ended'], more: Partial<CallView> = {}): void {
    this.set({ session: undefined, people: this.#others(chat), ended, ...more }, chat)
  }

  kill(): void {
    this.runs = false
    this.#views.clear()
    this.#serial = 0
    this.#connection('lost')
  }

  start(): void {
    this.runs = true
    this.#connection('open')
  }

  #others = (chat: string) => this.view(chat).people.filter(({ name }) => name !== 'alice')
  #connection = (to: 'open' | 'lost') => this.#session.store.dispatch({ type: 'connection', to, at: 0 })

  #enter(chat: string, session: string, { muted, picture }: CallChange): CallView {
    const me = caller('alice', { session, muted, picture: picture === 'none' ? undefined : picture })
    return this.set({ session, ringing: false, people: [...this.#others(chat), me] }, chat)
  }

  async #answer<T>(work: () => T): Promise<T> {
    await Promise.resolve()
    if (!this.runs) throw new ApiError(unreachable())
    return work()
  }
}
