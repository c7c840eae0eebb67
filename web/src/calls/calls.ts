/**
 * The calls of the page: those that are going on in the user's chats, and the one that this tab is in. It belongs to the session and
 * not to a component, so a call goes on whatever the page shows.
 */
import type { Chat } from '../api/types'
import { type MicrophoneUser, releaseMicrophone, takeMicrophone } from '../files/soundOwner'
import { setAskBeforeLeaving } from '../ui/leaving'
import { can } from '../state/capabilities'
import { canPost } from '../state/rights'
import type { SessionCore } from '../state/sessionCore'
import type { State } from '../state/state'
import { storedDevice } from '../state/storage'
import { callServerOf, leftOutOfCalls } from './browsers'
import { hasWebRTC } from './link'
import { type Manner, OwnCall, type OwnCallState } from './ownCall'
import { noWebRTC } from './problems'
import { CallViews } from './views'

/** Whether the user can be in a call of this chat. */
export function canJoinCall(chat: Chat): boolean {
  const isReader = chat.members.some(({ device, keeper }) => device === chat.me && !keeper)
  return chat.phase === 'live' && chat.notes !== true && chat.blocked !== true && isReader
}

export const canStartCall = (chat: Chat) => canJoinCall(chat) && canPost(chat, chat.me)

/** Whether the page still has a chat to be in a call of. */
function isOpen({ gate, quit, rooms }: State, id: string): boolean {
  const chat = rooms[id]?.chat
  return gate.kind === 'ready' && !quit && chat?.phase === 'live' && chat.blocked !== true
}

export class Calls {
  readonly views = new CallViews(() => this.#heard())
  /** The call that this tab is in. */
  own: OwnCallState | null = null
  /** On a phone, the user has shrunk that call to a strip. */
  isShrunk = false
  /** The chat whose call the user wants while in another one. The page asks first. */
  wanted: string | null = null
  /** The call that the user wants to start although some cannot take part. The page names them first. */
  warning: { chat: string; manner: Manner } | null = null
  readonly #session: SessionCore
  readonly #listeners = new Set<() => void>()
  #call: OwnCall | null = null
  #wantedManner: Manner = 'voice'
  readonly #microphone: MicrophoneUser = {}
  #connected = false

  constructor(session: SessionCore) {
    this.#session = session
    session.store.subscribe(() => this.#followStore())
    session.onEvent((_, event) => {
      if (!can(session.store.get(), 'calls')) return
      if (event.type === 'call' && event.detail !== undefined) this.views.take(event.detail)
      if (event.type !== 'reset') return
      this.views.forget()
      this.#load()
    })
    addEventListener('pagehide', () => this.hangUp())
    navigator.mediaDevices?.addEventListener?.('devicechange', () => this.#followSpeaker())
  }

  subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Starts or joins the call of a chat, unless the user has to be warned first. */
  ask(chat: string, manner: Manner = 'voice'): void {
    const room = this.#session.store.get().rooms[chat]
    const isNew = this.views.goingOn(chat) === undefined && this.own?.chat !== chat
    const isHindered = room !== undefined && (this.lacksServer(room.chat) || (isNew && leftOutOfCalls(room.chat).length > 0))
    if (!isHindered) return this.#joinUnlessBusy(chat, manner)
    this.warning = { chat, manner }
    this.#changed()
  }

  /** Whether this is a browser, and the chat has no server for its calls. */
  lacksServer(chat: Chat): boolean {
    return !can(this.#session.store.get(), 'connections') && callServerOf(chat) === undefined
  }

  endWarning(goesOn: boolean): void {
    const { warning } = this
    this.warning = null
    this.#changed()
    if (goesOn && warning !== null) this.#joinUnlessBusy(warning.chat, warning.manner)
  }

  #joinUnlessBusy(chat: string, manner: Manner): void {
    const current = this.own?.chat ?? this.views.joined()?.chat
    if (current === undefined || current === chat) return this.join(chat, manner)
    this.wanted = chat
    this.#wantedManner = manner
    this.#changed()
  }

  joinWanted(): void {
    if (this.wanted !== null) this.join(this.wanted, this.#wantedManner)
  }

  dropWanted(): void {
    this.wanted = null
    this.#changed()
  }

  /** Starts or joins the call of a chat, or takes it over from another tab. It leaves any other call. */
  join(chat: string, manner: Manner = 'voice'): void {
    if (this.#call?.chat === chat) return
    if (!hasWebRTC()) return this.#session.report(noWebRTC())
    this.hangUp()
    this.isShrunk = false
    this.#call = new OwnCall(chat, this.#session, this.views, () => this.#changed())
    this.#changed()
    void this.#call.start(manner)
  }

  answer(chat: string, manner: Manner = 'voice'): void {
    this.#session.select(chat)
    this.join(chat, manner)
  }

  decline(chat: string): void {
    void this.#session.attempt(this.#session.api.calls.decline(chat))
  }

  /** Returns the call that rings, unless this tab is answering it. */
  ringing() {
    const view = this.views.ringing()
    return view?.chat === this.own?.chat ? undefined : view
  }

  /** Whether this device is in a call, in whichever tab or program. */
  isBusy = () => this.own !== null || this.views.joined() !== undefined

  hangUp(): void {
    this.#call?.end()
  }

  /** Takes this device out of the call that another tab or program is in. */
  hangUpElsewhere(): void {
    const view = this.views.joined()
    if (view?.session !== undefined) void this.#session.attempt(this.#session.api.calls.leave(view.chat, view.session))
  }

  setShrunk(isShrunk: boolean): void {
    this.isShrunk = isShrunk
    this.#notify()
  }

  toggleMute(): void {
    this.#call?.media.mute(!this.#call.media.muted)
  }

  togglePicture(picture: 'camera' | 'screen'): void {
    const media = this.#call?.media
    if (media?.picture !== picture) void media?.show(picture)
    else void (picture === 'screen' ? media.stopSharing() : media.show('none'))
  }

  /** Uses a device from now on, also in later calls. The empty id is the system's default. */
  choose(kind: MediaDeviceKind, id: string): void {
    storedDevice.set(kind, id)
    if (kind === 'audioinput') void this.#call?.media.listen()
    if (kind === 'videoinput') void this.#call?.media.changeCamera()
    if (kind === 'audiooutput') this.#followSpeaker()
  }

  /** Plays the voices that the browser has held back. It must be called from a click. */
  resumeSound(): void {
    for (const speaker of this.#call?.speakers ?? []) speaker.resume()
  }

  #followSpeaker(): void {
    for (const speaker of this.#call?.speakers ?? []) speaker.followDevice()
  }

  #followStore(): void {
    const state = this.#session.store.get()
    if (this.#call !== null && !isOpen(state, this.#call.chat)) this.hangUp()
    if (this.wanted !== null && !isOpen(state, this.wanted)) this.dropWanted()
    const connected = state.connection === 'open'
    if (connected === this.#connected) return
    this.#connected = connected
    this.views.forget()
    if (connected && can(state, 'calls')) this.#load()
  }

  /** The node does not repeat the events of calls. */
  #load(): void {
    this.#session.inBackground(this.views.load(() => this.#session.api.calls.list()))
  }

  #heard(): void {
    this.#call?.follow()
    this.#notify()
  }

  #changed(): void {
    if (this.#call?.over === true) this.#call = null
    this.own = this.#call?.state ?? null
    setAskBeforeLeaving(this, this.own !== null)
    this.#notify()
  }

  #notify(): void {
    if (this.isBusy()) takeMicrophone(this.#microphone)
    else releaseMicrophone(this.#microphone)
    for (const listener of this.#listeners) listener()
  }
}
