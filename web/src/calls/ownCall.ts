/** This tab's part in a call, from the click to its end: it joins, follows the node's views, and rejoins when the connection breaks. */
import type { Caller, CallPicture, CallView } from '../api/calls'
import { problemOf } from '../api/request'
import { can } from '../state/capabilities'
import type { SessionCore } from '../state/sessionCore'
import { t } from '../words/words'
import { Feed } from './feed'
import { Link } from './link'
import { OwnMedia } from './ownMedia'
import type { PairState } from './pairs/pair'
import type { Pairs, Sending } from './pairs/pairs'
import { connectionLost, cutOff, joinProblem, whyEnded } from './problems'
import { JOINED, LEFT, playOnce } from './tones'
import type { CallViews } from './views'

/** Long enough for the node to start again and find the others. */
export const REJOIN_FOR_MS = 30_000
/** The first attempt waits too: the node may be about to say why the connection has ended. */
export const REJOIN_EVERY_MS = 1_000

/** A node in a browser drops its page from a call after 15 s without a change. */
const RENEW_LEASE_MS = 4_000

export type Phase = 'starting' | 'on' | 'reconnecting'

/** How the user comes into a call. */
export type Manner = 'voice' | 'muted' | 'video'

/** What the page shows of it. */
export interface OwnCallState {
  chat: string
  phase: Phase
  /** The last view that had this tab in it. */
  view: CallView | null
  muted: boolean
  picture: CallPicture
  preview: MediaStream | null
  /** The pictures of the others, by session. */
  pictures: ReadonlyMap<string, MediaStream | null>
  /** What only the page knows of those with whom it forms a pair, by session. */
  pairs: ReadonlyMap<string, { state: PairState; isSpeaking: boolean }>
  /** The browser plays somebody's voice only after a tap. */
  isBlocked: boolean
}

const loadPairs = () => import('./pairs/pairs')

const hasMore = (one: CallView, other: CallView) => one.people.some(({ device }) => !other.people.some((each) => each.device === device))

export class OwnCall {
  readonly chat: string
  readonly media: OwnMedia
  over = false
  readonly #session: SessionCore
  readonly #views: CallViews
  readonly #onChange: () => void
  readonly #feeds = new Map<string, Feed>()
  /** The node runs in this browser, so the page has no link to it, and only pairs. */
  readonly #isBrowser: boolean
  #pairs: Pairs | null = null
  #isLoadingPairs = false
  /** What the node has accepted. */
  #sending: Sending = { sound: null, picture: null, isScreen: false }
  #lease: ReturnType<typeof setInterval> | undefined
  #phase: Phase = 'starting'
  #view: CallView | null = null
  #link: Link | null = null
  /** The node's name for this tab's latest joining. */
  #joining: string | null = null
  /** While it joins, views may be from before. */
  #isJoining = true
  /** Changes that the node has not answered yet. They go one after another. */
  #untold = 0
  #telling: Promise<unknown> = Promise.resolve()
  #retry: ReturnType<typeof setTimeout> | undefined

  constructor(chat: string, session: SessionCore, views: CallViews, onChange: () => void) {
    this.chat = chat
    this.#session = session
    this.#views = views
    this.#onChange = onChange
    this.#isBrowser = !can(session.store.get(), 'connections')
    this.media = new OwnMedia(() => this.#tell(), (problem) => session.report(problem))
  }

  get state(): OwnCallState {
    const { muted, picture, video } = this.media
    const pictures = new Map(this.#others().map(([session, other]) => [session, other.picture]))
    const pairs = new Map([...(this.#pairs?.all ?? [])].map(([session, { state, isSpeaking }]) => [session, { state, isSpeaking }]))
    const isBlocked = this.speakers.some((speaker) => speaker.isBlocked)
    return { chat: this.chat, phase: this.#phase, view: this.#view, muted, picture, preview: video.stream, pictures, pairs, isBlocked }
  }

  get speakers() {
    return this.#others().map(([, other]) => other.speaker)
  }

  #others() {
    return [...this.#feeds, ...(this.#pairs?.all ?? [])]
  }

  /** Joins the call that is going on now, and no later one; or else starts one. Without a microphone, the user is muted. */
  async start(manner: Manner): Promise<void> {
    const chosen = this.#views.goingOn(this.chat)
    if (this.#isBrowser) {
      void loadPairs().catch(() => undefined) // it is requested again when it is needed
      this.#lease = setInterval(() => this.#tell(), RENEW_LEASE_MS)
    }
    if (manner === 'muted' || this.#isMutedThere()) this.media.mute(true)
    else await this.media.listen()
    if (manner === 'video' && !this.over) await this.media.show('camera')
    if (this.over) return
    if (this.#isMutedThere()) this.media.mute(true) // the browser may have asked for long
    try {
      await this.#join(chosen)
    } catch (error) {
      if (!this.over) this.#session.report(joinProblem(error))
      this.end()
    }
  }

  /** Leaves the call, and releases microphone and camera. */
  end(): void {
    if (this.over) return
    this.over = true
    clearTimeout(this.#retry)
    clearInterval(this.#lease)
    this.#leave()
    this.media.close()
    this.#link?.close()
    this.#keepFeeds([])
    this.#closePairs()
    this.#onChange()
  }

  /** Acts on what the node says now. */
  follow(): void {
    const view = this.#views.of(this.chat)
    const isIn = view?.session !== undefined && view.session === this.#joining
    if (!isIn) this.#closePairs() // without its node, the page would not learn of a removal
    if (this.over || view === undefined) return
    if (isIn) return this.#show(view)
    const isAboutThisCall = this.#view !== null || !this.#isJoining
    if (view.ended !== undefined && isAboutThisCall) return this.#endBecause(...whyEnded(view.ended, view, this.#session.store.get().rooms[this.chat]?.chat))
    if (this.#isJoining) return
    if (this.#views.joined() !== undefined) return this.#endBecause(t('You’re now in a call in another tab or program'))
    if (view.message !== undefined && this.#view !== null && view.message !== this.#view.message) return this.#endBecause(...cutOff())
    this.#reconnect()
  }

  /** Whether the node has this device in the call, muted, for whichever tab or program. */
  #isMutedThere(): boolean {
    const view = this.#views.goingOn(this.chat)
    return view?.people.some(({ session, muted }) => session === view.session && muted === true) === true
  }

  /** Makes heard that somebody has come or gone. */
  #sound(before: CallView, now: CallView): void {
    if (hasMore(now, before)) playOnce(this.#session, JOINED)
    else if (hasMore(before, now)) playOnce(this.#session, LEFT)
  }

  #show(view: CallView): void {
    if (this.#view !== null) this.#sound(this.#view, view)
    this.#view = view
    if (this.#phase === 'on') {
      const others = view.people.filter(({ session }) => session !== view.session)
      const hasFeed = ({ browser }: Caller) => !this.#isBrowser && browser !== true
      this.#keepFeeds(others.filter(hasFeed).map(({ session }) => session))
      this.#keepPairs(others.filter(({ paired }) => paired === true))
      // Another program has muted the device, or the node has not heard that the user wants to speak.
      if (this.#isMutedThere() && this.#untold === 0 && !this.media.muted) this.media.mute(true)
    }
    this.#onChange()
  }

  #keepFeeds(sessions: readonly string[]): void {
    for (const [session, feed] of this.#feeds) {
      if (sessions.includes(session)) continue
      feed.close()
      this.#feeds.delete(session)
    }
    for (const session of sessions.filter((each) => !this.#feeds.has(each))) {
      this.#feeds.set(session, new Feed((offer) => this.#session.api.calls.feed(this.chat, session, offer), this.#onChange))
    }
  }

  #keepPairs(callers: readonly Caller[]): void {
    if (this.#pairs === null && callers.length > 0) void this.#openPairs()
    this.#pairs?.keep(callers)
  }

  async #openPairs(): Promise<void> {
    if (this.#isLoadingPairs) return
    this.#isLoadingPairs = true
    const loaded = await loadPairs().catch(() => undefined)
    this.#isLoadingPairs = false
    if (loaded === undefined) return void setTimeout(() => this.follow(), REJOIN_EVERY_MS)
    if (this.over || this.#joining === null) return
    this.#pairs = new loaded.Pairs(this.#session, this.chat, this.#joining, this.#sending, this.#onChange)
    this.follow()
  }

  #closePairs(): void {
    this.#pairs?.close()
    this.#pairs = null
  }

  /** Joins only the given call; without one, it may start a call. */
  async #join(call: CallView | undefined): Promise<void> {
    const [before, link] = [this.#link, this.#isBrowser ? null : new Link('sendonly')]
    this.#link = link
    this.#isJoining = true
    try {
      if (link === null) await this.#offer('', call)
      else await link.connect((offer) => this.#offer(offer, call), () => this.#link === link && this.#reconnect())
      await link?.send(this.media.microphone.track, this.media.video.track)
      this.#views.take(await this.#session.api.calls.get(this.chat))
    } finally {
      before?.close() // not sooner: in a chat of two, that would hang up
      this.#isJoining = false
    }
    if (this.over) return
    this.#phase = 'on'
    this.#keepFeeds([])
    this.#tell()
    this.follow()
  }

  async #offer(offer: string, call: CallView | undefined) {
    const { muted, picture } = this.media
    const answer = await this.#session.api.calls.join(this.chat, { offer, pairs: true, resume: call !== undefined, message: call?.message, muted, picture })
    this.#closePairs() // they belong to the session before
    this.#joining = answer.session
    if (this.over) this.#leave()
    this.follow()
    return answer
  }

  #leave(): void {
    if (this.#joining !== null) this.#session.inBackground(this.#session.api.calls.leave(this.chat, this.#joining))
  }

  #reconnect(): void {
    if (this.over || this.#phase !== 'on') return
    if (this.#view === null) return this.#endBecause(...cutOff()) // it does not know which call to rejoin
    this.#phase = 'reconnecting'
    this.#onChange()
    this.#rejoinSoon(Date.now() + REJOIN_FOR_MS)
  }

  #rejoinSoon(until: number): void {
    const failed = () => {
      this.follow()
      if (this.over) return
      if (Date.now() < until) return this.#rejoinSoon(until)
      this.#session.report(connectionLost())
      this.end()
    }
    this.#retry = setTimeout(() => {
      this.#session.retryNow() // a node that has started again has other tokens
      this.#join(this.#view ?? undefined).catch(failed)
    }, REJOIN_EVERY_MS)
  }

  #endBecause(title: string, detail?: string): void {
    this.#joining = null // the node has ended it
    this.end()
    this.#session.toast(title, detail)
    playOnce(this.#session, LEFT)
  }

  /** Sends the tracks that are open now, and tells the node what they are. */
  #tell(): void {
    this.#onChange()
    if (this.#phase !== 'on') return
    this.#untold++
    this.#telling = this.#telling.then(() => this.#sendChange()).catch(() => undefined).finally(() => {
      this.#untold--
      this.follow()
    })
  }

  async #sendChange(): Promise<void> {
    if (this.over) return
    const { microphone, video, muted, picture } = this.media
    await this.#link?.send(microphone.track, video.track)
    this.#sendInPairs({ ...this.#sending, sound: microphone.track })
    const accepted = { sound: microphone.track, picture: video.track, isScreen: picture === 'screen' }
    try {
      this.#views.take(await this.#session.api.calls.change(this.chat, { muted, picture }))
      this.#sendInPairs(accepted)
    } catch (error) {
      if (problemOf(error).code !== 'too-many') return
      this.#session.report(problemOf(error))
      await this.media.show('none')
    }
  }

  #sendInPairs(sending: Sending): void {
    this.#sending = sending
    this.#pairs?.send(sending)
  }
}
