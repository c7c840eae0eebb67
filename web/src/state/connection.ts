/** Keeps the live socket open. When it closes, finds out whether to try again or to sign in. */
import type { Api } from '../api/client'
import { problemOf } from '../api/request'
import type { LiveEvent, Problem } from '../api/types'
import type { Store } from './store'

const RETRY_FIRST_MS = 300
const RETRY_LAST_MS = 5_000

interface ConnectionListener {
  /** The socket is open. The first time, events wait until this is done. */
  opened(): Promise<void>
  event(event: LiveEvent): void
  /** The node is locked. The connection keeps trying, because it may be unlocked in another tab. */
  passphrase(): void
  /** The node rejects the token. The connection is closed. */
  locked(problem: Problem): void
}

export class Connection {
  readonly #store: Store
  readonly #api: Api
  readonly #listener: ConnectionListener
  #closeSocket: (() => void) | null = null
  #retryMs = RETRY_FIRST_MS
  #retryTimer: ReturnType<typeof setTimeout> | undefined
  #ended = false

  constructor(store: Store, api: Api, listener: ConnectionListener) {
    this.#store = store
    this.#api = api
    this.#listener = listener
    this.#connect()
  }

  close(): void {
    this.#ended = true
    clearTimeout(this.#retryTimer)
    this.#closeSocket?.()
  }

  retryNow(): void {
    if (this.#retryTimer === undefined) return
    clearTimeout(this.#retryTimer)
    this.#connect()
  }

  #connect(): void {
    this.#retryTimer = undefined
    const { run, seq } = this.#store.get()
    // Events wait for the first list of chats, which may be the last screen's. Otherwise the page would drop a message, or take an old
    // chat for a new one.
    let early: LiveEvent[] | null = []
    const loaded = () => {
      const events = early ?? []
      early = null
      if (!this.#ended) for (const event of events) this.#listener.event(event)
    }
    const opened = () => {
      if (this.#store.get().gate.kind === 'ready') loaded()
      this.#opened().then(loaded, () => this.#closeSocket?.())
    }
    this.#closeSocket = this.#api.live(run === null ? null : { run, seq }, {
      opened,
      event: (event) => void (early === null ? this.#listener.event(event) : early.push(event)),
      closed: () => void this.#lost(),
    })
  }

  #opened(): Promise<void> {
    this.#retryMs = RETRY_FIRST_MS
    return this.#listener.opened()
  }

  /** A socket does not say why it closed, so this asks with a request. */
  async #lost(): Promise<void> {
    if (this.#ended) return
    this.#store.dispatch({ type: 'connection', to: 'lost', at: Date.now() })
    await this.#ask(() => this.#later(() => this.#connect()))
  }

  /** Asks until the node answers. Sockets would not do: Firefox holds one back for up to a minute after others have failed. */
  async #ask(answered: () => void): Promise<void> {
    this.#retryTimer = undefined
    const problem = await this.#api.node().then(() => null, problemOf)
    if (this.#ended) return
    this.#store.dispatch({ type: 'lasting', change: { unanswered: problem?.code === 'unreachable' } })
    if (problem?.status === 423) this.#listener.passphrase()
    if (problem?.status === 401 || problem?.status === 403) {
      this.close()
      return this.#listener.locked(problem)
    }
    if (problem === null) answered()
    else this.#later(() => void this.#ask(() => this.#connect()))
  }

  #later(retry: () => void): void {
    this.#retryTimer = setTimeout(retry, this.#retryMs)
    this.#retryMs = Math.min(this.#retryMs * 2, RETRY_LAST_MS)
  }
}
