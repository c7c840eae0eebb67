/** Sends drafts and read positions to the node, so that every browser of the user shows the same. */
import type { Api } from '../api/client'
import { ApiError } from '../api/request'
import { storedDraft, storedReads } from './storage'
import type { Room } from './state'
import type { Store } from './store'

/** Wait this long before reporting a read position: the user may still be scrolling. */
const READ_MS = 300
/** Wait for a pause this long before saving a draft. */
const DRAFT_MS = 400
/** For this long after the last key, the user is typing: a draft from elsewhere does not replace the text. */
const TYPING_MS = 10_000

export class Desk {
  readonly #store: Store
  readonly #api: () => Api
  /** When each draft was changed last, by `performance.now`. */
  readonly #typedAt = new Map<string, number>()
  readonly #drafts = new Map<string, ReturnType<typeof setTimeout>>()
  /** The drafts that the node had at the last look, in the chats where the user has typed. */
  readonly #atNode = new Map<string, string>()
  readonly #saving = new Set<string>()
  #reading: ReturnType<typeof setTimeout> | undefined

  constructor(store: Store, api: () => Api) {
    this.#store = store
    this.#api = api
    store.subscribe(() => this.#dropSent())
  }

  /** Ends the mark as unread of a chat that the user opens. After an error it stays, which the list shows. */
  unmark(chat: string): void {
    if (this.#store.get().rooms[chat]?.chat.desk.marked_unread !== true) return
    void this.#api().setDesk(chat, { marked_unread: false }).catch(() => undefined)
  }

  /** Saves a draft in the tab at once, and in the node a moment later. */
  saveDraft(chat: string, text: string): void {
    storedDraft.set(chat, text)
    this.#typedAt.set(chat, performance.now())
    this.#saveIn(chat, text === '' ? 0 : DRAFT_MS)
  }

  /** Reports what was read, a moment later. The browser remembers it in case the node is not running. */
  reportRead(): void {
    const { node, isStale, loadedEarly } = this.#store.get()
    if (isStale && loadedEarly.length === 0) return // `catchUp` has yet to read what the browser remembers
    if (node !== null) storedReads.set(node.device, Object.fromEntries(this.#ahead().map(({ chat, read }) => [chat.id, read])))
    clearTimeout(this.#reading)
    this.#reading = setTimeout(() => void this.#tellRead().catch(() => undefined), READ_MS)
  }

  /** Sends what could not be sent while the node was not running. */
  catchUp(): void {
    const { node, rooms } = this.#store.get()
    const read = node === null ? {} : storedReads.get(node.device)
    for (const [chat, room] of Object.entries(rooms)) {
      const position = read[chat] ?? 0
      if (position > room.read) this.#store.dispatch({ type: 'seen', chat, position })
      if (storedDraft.get(chat) !== null) this.#saveIn(chat, 0)
    }
    this.reportRead()
  }

  /** Sends everything now, because the tab is closing. */
  flush(): void {
    for (const chat of this.#drafts.keys()) {
      const draft = storedDraft.get(chat)
      if (draft !== null) void this.#api().setDesk(chat, { draft }).catch(() => undefined)
    }
    if (this.#reading !== undefined) void this.#tellRead().catch(() => undefined)
  }

  /** Gives up the tab's copy of a draft that was sent or cleared elsewhere, unless the user has typed on. */
  #dropSent(): void {
    for (const chat of this.#typedAt.keys()) {
      const [before, now] = [this.#atNode.get(chat) ?? '', this.#store.get().rooms[chat]?.chat.desk.draft ?? '']
      if (now === '' && before !== '' && before === storedDraft.get(chat)) storedDraft.set(chat, null)
      this.#atNode.set(chat, now)
    }
  }

  #saveIn(chat: string, ms: number): void {
    clearTimeout(this.#drafts.get(chat))
    this.#drafts.set(chat, setTimeout(() => void this.#save(chat).catch(() => undefined), ms))
  }

  /** Sends one request at a time, so that an older draft never arrives last. `catchUp` tries again after an error. */
  async #save(chat: string): Promise<void> {
    const draft = storedDraft.get(chat)
    if (draft === null) return
    if (this.#saving.has(chat)) return this.#saveIn(chat, DRAFT_MS)
    this.#saving.add(chat)
    try {
      await this.#api().setDesk(chat, { draft })
      if (storedDraft.get(chat) !== draft) return
      const typing = (this.#typedAt.get(chat) ?? -Infinity) + TYPING_MS - performance.now()
      if (draft !== '' && typing > 0) this.#saveIn(chat, typing) // until then, the tab's copy has priority
      else storedDraft.set(chat, null)
    } finally {
      this.#saving.delete(chat)
    }
  }

  #ahead(): Room[] {
    return Object.values(this.#store.get().rooms).filter(({ chat, read }) => read > chat.desk.read_position)
  }

  async #tellRead(): Promise<void> {
    const early = Object.values(this.#store.get().rooms).flatMap(({ chat, unreported }) => (unreported === null ? [] : [this.#tellSeen(chat.id, unreported)]))
    await Promise.all([...this.#ahead().map(({ chat, read }) => this.#api().read(chat.id, read)), ...early])
  }

  /** Reports the last message that was seen before it settled. One that the node has dropped is not reported again. */
  async #tellSeen(chat: string, message: string): Promise<void> {
    await this.#api().readThrough(chat, message).catch((error: unknown) => {
      if (!(error instanceof ApiError && error.problem.code === 'unknown-message')) throw error
    })
    this.#store.dispatch({ type: 'reported', chat, message })
  }
}
