import { problemOf } from '../api/request'
import type { Problem } from '../api/types'
import type { Pages } from './pages'
import { isStaleChat, selectedRoom } from './state'
import type { Store } from './store'

const UNAUTHORIZED = 401

/** Loads the messages of the selected chat, and reports once if the node refuses them. */
export class SelectedLoader {
  readonly #store: Store
  readonly #pages: Pages
  readonly #report: (problem: Problem) => void
  /** The selected chat, if the node has refused its messages. They are requested again when it is selected anew, or reloaded. */
  #refused: string | null = null

  constructor(store: Store, pages: Pages, report: (problem: Problem) => void) {
    this.#store = store
    this.#pages = pages
    this.#report = report
  }

  /** Loads the messages if they are missing. */
  async fill(): Promise<void> {
    const room = selectedRoom(this.#store.get())
    if (room?.chat.id !== this.#refused) this.#refused = null
    if (room === null || this.#refused !== null) return
    if (isStaleChat(this.#store.get(), room.chat.id) || room.isStale === true) return // an early load or `reload` follows
    await this.#reportRefusal(room.chat.id, room.loaded ? this.#pages.fillGap(room) : this.#pages.open(room))
  }

  /** Loads them again after a reconnect. A reader who has scrolled far up stays there. */
  async reload(): Promise<void> {
    const room = selectedRoom(this.#store.get())
    if (room === null) return
    this.#refused = null
    await this.#reportRefusal(room.chat.id, room.hasNewer ? this.#pages.loadChanges(room.chat.id) : this.#pages.load(room.chat.id, 'latest'))
  }

  /** Fails only without an answer or a valid session, which the connection handles. */
  async #reportRefusal(chat: string, loading: Promise<unknown>): Promise<void> {
    try {
      await loading
    } catch (error) {
      const problem = problemOf(error)
      if (problem.status === undefined || problem.status === UNAUTHORIZED || problem.code === 'locked') throw error
      if (this.#refused === chat || this.#store.get().selected !== chat) return
      this.#refused = chat
      this.#report(problem)
    }
  }
}
