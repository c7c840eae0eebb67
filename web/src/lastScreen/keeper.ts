/**
 * Keeps the last screen current. Whatever may erase something erases the whole screen first (C5): a request before the node gets
 * it, and an event before the page does. The screen is written again a moment later.
 */
import { Api } from '../api/client'
import type { LiveListener, Transport } from '../api/transport'
import type { BriefEvent, Message, Preview } from '../api/types'
import type { Room, State } from '../state/state'
import type { Store } from '../state/store'
import { type Contents, erases, mayErase } from './erasures'
import { type LastScreen, TAIL_LENGTH, toStore } from './screen'
import type { ScreenStorage } from './storage'

/** Changes are collected for this long. */
const SAVE_DELAY_MS = 1_500
/** The ends of so many of the latest chats are stored although the user has not opened them. */
const MAX_FETCHED_TAILS = 8

const previewOf = ({ chat, last, lastActivity }: Room): Preview => ({ chat: chat.id, last: last ?? undefined, at: new Date(lastActivity).toISOString() })

export class ScreenKeeper implements Contents {
  readonly #store: Store
  readonly #storage: ScreenStorage
  readonly #node: Transport
  readonly #api: Api
  /** The end of the queue of writes and erasures. */
  #lastOperation: Promise<void> = Promise.resolve()
  /** Counts the erasures. A screen that was collected before one is not written. */
  #erasures = 0
  /** The requests under way that may erase something. */
  #erasing = 0
  /** Such a request has ended, and the state may lack its events. */
  #distrustsState = false
  #isStopped = false
  #timer: ReturnType<typeof setTimeout> | undefined
  #outboxKey: string | undefined
  /** The ends that were fetched, each with the last message of that time. */
  readonly #fetched = new Map<string, { last: Message | null; tail: Message[] }>()
  #stored: LastScreen['tails'] = {}

  /** `shown` is the screen that the page has started with. */
  constructor(store: Store, storage: ScreenStorage, node: Transport, shown: LastScreen | null) {
    this.#store = store
    this.#storage = storage
    this.#node = node
    this.#api = new Api(node)
    this.#outboxKey = shown?.outboxKey
    let known: State['rooms'] | undefined
    store.subscribe(() => {
      const { rooms, connection } = store.get()
      if (connection !== 'open' || rooms === known) return
      known = rooms
      this.#saveSoon()
    })
  }

  /** The transport for the session. */
  readonly transport: Transport = {
    fetch: (path, options) => {
      const isForKey = path === '/node/outbox-key' && this.#store.get().isStale && this.#outboxKey !== undefined
      if (isForKey) return Promise.resolve(Response.json({ key: this.#outboxKey }))
      return this.#guard(options.method ?? 'GET', path, () => this.#node.fetch(path, options))
    },
    upload: (path, body, options) => this.#guard('POST', path, () => this.#node.upload(path, body, options)),
    openDownload: (name, signal) => this.#node.openDownload(name, signal),
    live: (query, listener) => this.#node.live(query, this.#guardEvents(listener)),
  }

  hasMessage = (id: string) => Object.values(this.#stored).some((tail) => tail.some((message) => message.id === id))
  hasChat = (id: string) => (this.#stored[id]?.length ?? 0) > 0

  /** Writes now what waits, because the page may end. */
  flush(): void {
    if (this.#timer !== undefined) void this.#save(0)
  }

  /** Resolves when nothing more is written. Call it before another tab runs the node. */
  stop(): Promise<void> {
    this.#isStopped = true
    return this.#lastOperation
  }

  async #guard<T>(method: string, path: string, send: () => Promise<T>): Promise<T> {
    if (!mayErase(method, path)) return send()
    this.#erasing++
    try {
      await this.#erase()
      return await send()
    } finally {
      this.#erasing--
      this.#distrustsState = true
      this.#saveSoon()
    }
  }

  /** Keeps the order of events. A new connection erases too: the node may have erased something before it. */
  #guardEvents(listener: LiveListener): LiveListener {
    let last = Promise.resolve()
    let waiting = 0
    const pass = (mustErase: boolean, deliver: () => void) => {
      if (!mustErase && waiting === 0) return deliver()
      waiting++
      const erased = mustErase ? this.#erase().catch(() => undefined) : undefined // the next write replaces it
      last = Promise.allSettled([last, erased]).then(() => {
        waiting--
        this.#saveSoon()
        return deliver()
      })
    }
    return {
      opened: () => pass(true, () => listener.opened()),
      event: (event: BriefEvent) => pass(erases(event, this), () => listener.event(event)),
      closed: () => pass(false, () => listener.closed()),
    }
  }

  #enqueue(operation: () => Promise<void>): Promise<void> {
    const done = this.#lastOperation.then(operation)
    this.#lastOperation = done.catch(() => undefined)
    return done
  }

  #erase(): Promise<void> {
    this.#erasures++
    this.#fetched.clear()
    this.#stored = {}
    this.#outboxKey = this.#store.get().isStale ? this.#outboxKey : undefined // a restore changes it
    return this.#enqueue(() => this.#storage.erase())
  }

  #saveSoon(): void {
    this.#timer ??= setTimeout(() => void this.#save(MAX_FETCHED_TAILS), SAVE_DELAY_MS)
  }

  async #save(maxFetched: number): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const erasures = this.#erasures
    const isValid = () => erasures === this.#erasures && this.#erasing === 0 && !this.#isStopped
    const screen = isValid() ? await this.#collect(maxFetched).catch(() => null) : null // the next change retries
    if (screen === null || !isValid()) return
    this.#stored = screen.tails
    await this.#enqueue(() => (isValid() ? this.#storage.write(screen) : Promise.resolve())).catch(() => undefined) // a full disk has no screen
  }

  async #collect(maxFetched: number): Promise<LastScreen | null> {
    const { node, rooms, connection } = this.#store.get()
    const all = Object.values(rooms).toSorted((a, b) => b.lastActivity - a.lastActivity)
    if (node === null || connection !== 'open' || all.length === 0) return null
    const [erasures, trustsState] = [this.#erasures, !this.#distrustsState]
    this.#outboxKey ??= (await this.#api.outboxKey()).key
    const previews = trustsState ? all.map(previewOf) : await this.#api.previews()
    const tails: LastScreen['tails'] = {}
    for (const [place, room] of all.entries()) {
      const isShown = trustsState && room.loaded && !room.hasNewer
      // One at a time, so that the user's requests do not wait.
      // oxlint-disable-next-line no-await-in-loop
      const tail = isShown ? room.messages : await this.#tailOf(room, place < maxFetched || room.loaded)
      if (tail !== undefined) tails[room.chat.id] = tail
    }
    if (erasures === this.#erasures) this.#distrustsState &&= trustsState
    return toStore({ node, outboxKey: this.#outboxKey, chats: Object.values(rooms).map(({ chat }) => chat), previews, tails })
  }

  async #tailOf({ chat, last }: Room, mayFetch: boolean): Promise<Message[] | undefined> {
    const known = this.#fetched.get(chat.id)
    if (known?.last === last) return known.tail
    if (!mayFetch || last === null || chat.phase === 'lobby') return undefined
    const erasures = this.#erasures
    const { messages: tail } = await this.#api.messages(chat.id, { after: Math.max(0, chat.position - TAIL_LENGTH), limit: 2 * TAIL_LENGTH })
    if (erasures === this.#erasures) this.#fetched.set(chat.id, { last, tail })
    return tail
  }
}
