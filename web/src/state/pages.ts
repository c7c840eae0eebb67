/** Loads the messages of a room, one page at a time. */
import type { Api } from '../api/client'
import { firstPosition, lastPosition } from './messages'
import { findGap } from './room'
import { PAGE_LIMIT, type PageWhere, type Room, unreadOf, WINDOW_LIMIT } from './state'
import type { Store } from './store'

/** How many messages to load before the one that is asked for. */
const CONTEXT = 20

function rangeOf(room: Room, where: PageWhere, around: number) {
  if (where === 'latest') return { after: Math.max(0, room.chat.position - PAGE_LIMIT), limit: 2 * PAGE_LIMIT, unsettled: WINDOW_LIMIT + 1 } // no more fit the window
  if (where === 'around') return { after: Math.max(0, around - CONTEXT), limit: 2 * PAGE_LIMIT }
  if (where === 'newer') return { after: lastPosition(room.messages) ?? 0, limit: PAGE_LIMIT }
  const first = firstPosition(room.messages) ?? room.chat.position + 1
  return { after: Math.max(0, first - 1 - PAGE_LIMIT), before: first, limit: PAGE_LIMIT }
}

export class Pages {
  readonly #store: Store
  readonly #api: () => Api
  readonly #loading = new Set<string>()
  readonly #again = new Set<string>()
  readonly #holes = new Set<string>()
  /** Counts the requests for the changes of each chat. */
  readonly #asked = new Map<string, number>()
  #looked: Room['messages'] | null = null

  constructor(store: Store, api: () => Api) {
    this.#store = store
    this.#api = api
  }

  /** Loads the first page: the newest messages, or those around the first unread one if many are unread. */
  async open(room: Room): Promise<void> {
    const { id } = room.chat
    if (this.#loading.has(id + 'latest') || this.#loading.has(id + 'around')) return
    await this.loadStart(id)
  }

  /** Like `open`, also while another page is loading. */
  async loadStart(id: string): Promise<void> {
    const room = this.#store.get().rooms[id]
    if (room !== undefined) await this.load(id, unreadOf(room) > PAGE_LIMIT - CONTEXT ? 'around' : 'latest', room.read)
  }

  /** `around` is only used for that kind of page. */
  async load(id: string, where: PageWhere, around = 0): Promise<void> {
    const room = this.#store.get().rooms[id]
    if (room === undefined || room.chat.phase === 'lobby') return
    if (this.#loading.has(id + where)) {
      if (where === 'latest') this.#again.add(id)
      return
    }
    this.#loading.add(id + where)
    let hasLeftPast = false
    try {
      const range = rangeOf(room, where, around)
      const scrolling = where === 'older' || where === 'newer'
      const [page] = await Promise.all([this.#api().messages(id, range), scrolling ? null : this.loadChanges(id)])
      const now = this.#store.get().rooms[id]
      if (now === undefined || (scrolling && rangeOf(now, where, around).after !== range.after)) return // the user has jumped elsewhere
      const full = page.messages.length >= range.limit && (where !== 'older' || range.after > 0)
      this.#store.dispatch({ type: 'page', chat: id, page, where, full, at: Date.now() })
      hasLeftPast = now.hasNewer && this.#store.get().rooms[id]?.hasNewer === false
    } finally {
      this.#loading.delete(id + where)
    }
    // Somebody asked again meanwhile, and this answer may be older than that.
    const isAskedAgain = where === 'latest' && this.#again.delete(id)
    // A window in the past ignores live messages, and this answer may be older than those.
    if (isAskedAgain || hasLeftPast) await this.load(id, 'latest')
  }

  /** Loads the first messages that the node has, unless the window begins with them. */
  async loadFirst(id: string): Promise<void> {
    const hasOlder = () => this.#store.get().rooms[id]?.hasOlder === true
    if (hasOlder()) await this.load(id, 'around', 0)
    if (hasOlder()) await this.load(id, 'older') // a guest's first position is above 1: this finds nothing before it
  }

  /** Loads the lines between the messages. Only the answer to the latest request counts. */
  async loadChanges(id: string): Promise<void> {
    const request = (this.#asked.get(id) ?? 0) + 1
    this.#asked.set(id, request)
    const { changes } = await this.#api().changes(id)
    if (this.#asked.get(id) === request) this.#store.dispatch({ type: 'changes', chat: id, changes })
  }

  /** Loads a message with those around it, unless it is there already. Asks the node for its position if that is unknown. */
  async loadMessage(id: string, message: string, position: number | null = null): Promise<void> {
    if (this.#store.get().rooms[id]?.messages.some((each) => each.id === message) === true) return
    const at = position ?? (await this.#api().message(id, message)).position
    await (at === null ? this.load(id, 'latest') : this.load(id, 'around', at))
  }

  /** Loads messages that are missing in the middle of the window. Tries each gap once. */
  async fillGap(room: Room): Promise<void> {
    if (room.messages === this.#looked) return
    this.#looked = room.messages
    const after = findGap(room)
    const hole = `${room.chat.id} ${after}`
    if (after === null || this.#holes.has(hole)) return
    this.#holes.add(hole)
    const page = await this.#api().messages(room.chat.id, { after, limit: PAGE_LIMIT })
    this.#store.dispatch({ type: 'page', chat: room.chat.id, page, where: 'older', full: room.hasOlder, at: Date.now() })
  }
}
