/** Connects the page with the node: carries out what the user does, and puts what the node reports into the store. */
import { Api } from '../api/client'
import { httpTransport } from '../api/http'
import { problemOf } from '../api/request'
import type { Transport } from '../api/transport'
import type { Invite, JoinTarget, LinkPreview, LiveEvent, Message, Problem } from '../api/types'
import { Calls } from '../calls/calls'
import { loadSelectedEarly } from '../lastScreen/loadEarly'
import { detailOf, titleOf } from '../words/fromNode'
import { Connection } from './connection'
import { Desk } from './desk'
import { loadDesktop } from './desktop'
import { forgetDeleted } from './forgetDeleted'
import { Invites } from './invites'
import { followJoin, joinChanged, loadJoins } from './joining'
import { loadNetwork } from './mailbox'
import { startChat } from './newChat'
import { storedChat, storedToken } from './storage'
import { forgetInvite, noteWishes, openFirstChat, openWantedChat } from './opening'
import { Outbox } from './outbox'
import { Pages } from './pages'
import { SelectedLoader } from './selectedLoader'
import type { SessionCore } from './sessionCore'
import { chatsWithPreviews, renewPreviews } from './previews'
import { signIn } from './signIn'
import { chatOf, missingFrom } from './room'
import { type State, TYPING_MS } from './state'
import type { Store } from './store'
import { obtainToken } from './token'

/** How often time limits in the state are checked, such as "is typing". */
const CLOCK_MS = 1_000

export class Session implements SessionCore {
  readonly store: Store
  readonly calls: Calls
  #api: Api | null = null
  readonly outbox: Outbox
  #connection: Connection | null = null
  readonly #pages: Pages
  readonly #desk: Desk
  readonly #selected: SelectedLoader
  readonly #invites = new Invites()

  constructor(store: Store) {
    this.store = store
    this.#pages = new Pages(store, () => this.api)
    this.#desk = new Desk(store, () => this.api)
    this.outbox = new Outbox(store, () => this.api)
    this.calls = new Calls(this)
    forgetDeleted(store, (chat) => this.#invites.forget(chat))
    this.#selected = new SelectedLoader(store, this.#pages, (problem) => this.report(problem))
    store.subscribe(() => this.inBackground(this.#selected.fill()))
    openFirstChat(store, (chat) => this.select(chat))
    openWantedChat(store, (chat) => this.select(chat))
    setInterval(() => {
      store.dispatch({ type: 'clock', at: Date.now() })
      this.inBackground(renewPreviews(store, () => this.api, Date.now()))
    }, CLOCK_MS)
    addEventListener('pagehide', () => this.#desk.flush())
    addEventListener('focus', () => this.outbox.resume())
  }

  get api(): Api {
    if (this.#api === null) throw new Error('the session is not open')
    return this.#api
  }

  /** Signs in with the address's fragment, else with this tab's token, else with this browser's key. */
  async open(fragment: string): Promise<void> {
    const given = new URLSearchParams(fragment.replace(/^#/, ''))
    noteWishes(this.store, given)
    try {
      const token = await obtainToken(given)
      if (token === null) return this.store.dispatch({ type: 'locked', problem: null })
      this.#enter(token)
    } catch (error) {
      this.store.dispatch({ type: 'locked', problem: problemOf(error) })
    }
  }

  #enter(token: string): void {
    if (token !== storedToken.get()) this.store.dispatch({ type: 'lasting', change: { quit: false } }) // each start has new tokens
    storedToken.set(token)
    this.connect(httpTransport(token))
    this.inBackground(loadDesktop(this.store, this.api))
  }

  /** Uses a transport for all calls from now on, and subscribes to its live events. */
  connect(transport: Transport): void {
    this.#api = new Api(transport)
    this.#connection?.close()
    this.#connection = new Connection(this.store, this.#api, {
      opened: () => this.#opened(),
      event: (event) => this.#event(event),
      passphrase: () => this.store.dispatch({ type: 'passphrase' }),
      locked: (problem) => void this.#refused(problem),
    })
  }

  async #opened(): Promise<void> {
    const loadMessages = (id: string) => this.#pages.loadStart(id)
    loadSelectedEarly(this.store, { loadChat: (id) => this.#loadChat(id), loadMessages, onLoaded: () => this.#desk.catchUp() })
    if (this.store.get().isStale) this.outbox.flushAll()
    await this.refetch()
    this.store.dispatch({ type: 'connection', to: 'open', at: Date.now() })
    this.outbox.flushAll()
    this.#desk.catchUp()
    if (this.store.get().selected === null) this.select(storedChat.get())
  }

  /** Tokens end with each restart of the node: gets a new one if this browser stays signed in. */
  async #refused(problem: Problem): Promise<void> {
    storedToken.set(null)
    const token = await signIn()
    if (token === null) this.store.dispatch({ type: 'locked', problem })
    else this.#enter(token)
  }

  /** Unlocks the node. Returns the problem, or null if it worked. */
  async unlock(passphrase: string): Promise<Problem | null> {
    try {
      await this.api.unlock(passphrase)
    } catch (error) {
      return problemOf(error)
    }
    this.retryNow()
    return null
  }

  /** Locks the node. Its socket closes, and the page then forgets all chats. */
  lock(): Promise<boolean> {
    return this.attempt(this.api.lockNow())
  }

  retryNow(): void {
    this.#connection?.retryNow()
  }

  async refetch(): Promise<void> {
    const asOf = this.store.get().seq
    const [node, { chats, returning, previews }] = await Promise.all([this.api.node(), chatsWithPreviews(this.api)])
    this.store.dispatch({ type: 'returning', joins: returning })
    this.inBackground(Promise.all([loadJoins(this), loadNetwork(this)]))
    this.store.dispatch({ type: 'opened', node, chats, previews, asOf, at: Date.now() })
    await this.#selected.reload()
  }

  readonly #listeners = new Set<(before: State, event: LiveEvent) => void>()
  /** Calls the listener for each live event, with the state before that event. */
  onEvent(listener: (before: State, event: LiveEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  #event(event: LiveEvent): void {
    const before = this.store.get()
    const { run, rooms } = before
    this.store.dispatch({ type: 'live', event, at: Date.now() })
    for (const listener of this.#listeners) listener(before, event)
    const missing = run !== null && event.run !== run ? 'all' : missingFrom(event)
    if (missing === 'all') return this.inBackground(this.refetch())
    if (event.type === 'account') this.inBackground(this.api.node().then((node) => this.store.dispatch({ type: 'node', node })))
    if (event.type === 'join' && event.detail !== undefined) joinChanged(this, event.detail)
    if (!('chat' in event) || event.chat === undefined || event.type === 'deleted' || event.type === 'show') return
    const unknown = rooms[event.chat] === undefined && chatOf(event) === null
    if (missing === 'chat' || unknown) this.inBackground(this.#loadChat(event.chat))
    if (missing === 'messages') this.inBackground(this.#pages.load(event.chat, 'latest'))
    const shown = rooms[event.chat]?.loaded === true || before.selected === event.chat
    if (missing === 'changes' && shown) this.inBackground(this.#pages.loadChanges(event.chat))
  }

  /** Removes a chat that this device is still rejoining from the list. */
  forgetReturning = (chat: string) => this.attempt(this.api.leave(chat))

  async #loadChat(id: string): Promise<void> {
    const asOf = this.store.get().seq
    this.store.dispatch({ type: 'chat', chat: await this.api.chat(id), asOf, at: Date.now() })
  }

  /** Reloads a chat. Not every change comes as an event, such as how far members have received it. */
  refresh(id: string): void {
    this.inBackground(this.#loadChat(id))
  }

  loadOlder = (chat: string) => this.attempt(this.#pages.load(chat, 'older'))
  loadNewer = (chat: string) => this.attempt(this.#pages.load(chat, 'newer'))
  loadFirst = (chat: string) => this.attempt(this.#pages.loadFirst(chat))
  loadLatest = (chat: string) => this.attempt(this.#pages.load(chat, 'latest'))

  loadMessage = (chat: string, message: string, position?: number | null) => this.attempt(this.#pages.loadMessage(chat, message, position))

  select(chat: string | null): void {
    const known = chat !== null && this.store.get().rooms[chat] !== undefined ? chat : null
    if (known !== null) this.#desk.unmark(known)
    if (known === this.store.get().selected) return
    this.store.dispatch({ type: 'selected', chat: known })
    this.#desk.reportRead()
    storedChat.set(known)
  }

  /** Opens the chat of a message and scrolls to it. */
  showMessage(chat: string, message: string, position: number | null): void {
    this.select(chat)
    this.store.dispatch({ type: 'wanted', wanted: { chat, message, position } })
  }

  /** Marks messages as read, up to a position or all of them. */
  markRead(chat: string, position?: number): void {
    this.store.dispatch({ type: 'seen', chat, position })
    this.#desk.reportRead()
  }

  /** Saves what is typed but not sent. */
  draft(chat: string, text: string): void {
    this.#desk.saveDraft(chat, text)
  }

  #typedAt = 0
  /** Tells the others that the user is typing, at most every few seconds. */
  typing(chat: string): void {
    if (Date.now() - this.#typedAt < TYPING_MS / 2) return
    this.#typedAt = Date.now()
    this.inBackground(this.api.typing(chat))
  }

  /** Queues a message. It waits in the page until the node has stored it. */
  send(chat: string, text: string, replyTo?: string, preview?: LinkPreview): Promise<void> {
    return this.outbox.add(chat, { text, replyTo, preview })
  }

  edit(message: Message, text: string): Promise<boolean> {
    return this.attempt(this.api.edit(message.chat, message.id, text))
  }

  deleteMessage(message: Message): Promise<boolean> {
    return this.attempt(this.api.deleteMessage(message.chat, message.id))
  }

  react(message: Message, emoji: string, on: boolean): Promise<boolean> {
    return this.attempt(this.api.react(message.chat, message.id, emoji, on))
  }

  /** Creates a chat and opens it. People of other chats join by themselves. */
  createChat(title: string, people?: string[], history?: boolean): Promise<boolean> {
    return startChat(this, { title, people, history }, (created) => this.#show(created))
  }

  startAnew = (chat: string, without: string[], text: string) => this.#show(this.api.startAnew(chat, without, text))

  openNotes = () => this.#show(this.api.openNotes())

  async #show(opened: Promise<{ id: string }>): Promise<boolean> {
    return this.attempt(opened.then(async ({ id }) => {
      await this.#loadChat(id)
      this.select(id)
    }))
  }

  /** Returns an invite link: a valid one from before, or a new one. */
  async invite(chat: string): Promise<Invite> {
    const invite = await this.#invites.get(this.api, chat)
    return invite
  }

  async rename(name: string): Promise<boolean> {
    return this.attempt(this.api.rename(name).then((node) => this.store.dispatch({ type: 'node', node })))
  }

  /** Joins a chat. The state shows the progress. Returns whether it worked. */
  async join(target: JoinTarget): Promise<boolean> {
    forgetInvite(this.store)
    const shown = new Set<string | null>()
    const stopWatching = this.store.subscribe(() => shown.add(this.store.get().selected))
    const chat = await followJoin(this, target).finally(stopWatching)
    if (chat === null) return false
    await this.refetch()
    this.stopFollowingJoin()
    this.markRead(chat) // earlier messages are not new
    if (!shown.has(chat)) this.select(chat) // a first chat opens by itself, and the user may have left it since
    return true
  }

  /** Stops showing the progress. The node continues to join. */
  stopFollowingJoin(): void {
    this.store.dispatch({ type: 'join', join: null })
  }

  toast(title: string, detail?: string): void {
    this.store.dispatch({ type: 'toast', toast: { tone: 'good', title, detail } })
  }

  report(problem: Problem): void {
    this.store.dispatch({ type: 'toast', toast: { tone: 'problem', title: titleOf(problem), detail: detailOf(problem) } })
  }

  /** Waits for something the user asked for, and shows any problem. Returns whether it worked. */
  attempt(work: Promise<unknown>): Promise<boolean> {
    return work.then(
      () => true,
      (error: unknown) => {
        this.report(problemOf(error))
        return false
      },
    )
  }

  /** For what the page does by itself: problems are ignored, because the connection pill shows them. */
  inBackground(work: Promise<unknown>): void {
    work.catch(() => undefined)
  }
}
