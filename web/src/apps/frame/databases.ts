/**
 * IndexedDB for a mini app. A browser has none for a frame without an origin. This one is in memory, and the node keeps it: encrypted,
 * and no longer than the app's message. It is built into a script of its own, which becomes a part of webxdc.js.
 */
import * as library from 'fake-indexeddb'
import { Quota } from './quota'
import { type Database, restore, snapshotOf, type Store } from './snapshot'

export interface Keeper {
  load: () => Promise<string>
  save: (snapshot: string) => void
}

/** After a snapshot, the next waits a millisecond for so many characters of it. A small database is saved at once. */
const CHARACTERS_PER_MS = 10_000

const isWriting = ({ transactions }: Database, how: 'now' | 'or soon') =>
  transactions.some(({ mode, _started: started, _state: state }) => mode !== 'readonly' && state !== 'finished' && (started || how === 'or soon'))

const pause = (ms: number) => new Promise((done) => setTimeout(done, ms))

/** Saves the databases when they have changed, never in the middle of a transaction. */
class Saver {
  readonly databases = new Map<string, Database>()
  readonly #keeper: Keeper
  #changed = false
  #saving: Promise<void> | null = null
  #pauseMs = 0

  constructor(keeper: Keeper) {
    this.#keeper = keeper
  }

  changed = (): void => {
    this.#changed = true
    this.#saving ??= this.#save()
  }

  async #save(): Promise<void> {
    await (this.#pauseMs < 1 ? undefined : pause(this.#pauseMs))
    if (![...this.databases.values()].some((each) => isWriting(each, 'now'))) { // else its end calls again
      this.#changed = false
      const snapshot = await snapshotOf(this.databases)
      this.#keeper.save(snapshot)
      this.#pauseMs = Math.min(snapshot.length / CHARACTERS_PER_MS, 1_000)
      if (this.#changed) return this.#save()
    }
    this.#saving = null
  }

  /** Ends when all that the app has begun to write is saved. */
  saved = async (): Promise<void> => {
    if (this.#saving === null && ![...this.databases.values()].some((each) => isWriting(each, 'or soon'))) return
    await pause(10)
    return this.saved()
  }
}

/** Gives a window IndexedDB. What the node has is loaded when the app first asks. Returns `saved`. */
export function install(window: object, keeper: Keeper): () => Promise<void> {
  const saver = new Saver(keeper)
  const quota = new Quota(saver.databases)
  let loading: Promise<void> | undefined
  const loaded = () => (loading ??= keeper.load().then((snapshot) => restore(snapshot, saver.databases)))
  const watch = (transaction: IDBTransaction | null) => {
    if (transaction?.mode !== 'readonly') for (const end of ['complete', 'abort']) transaction?.addEventListener(end, saver.changed)
    if (transaction === null) return
    transaction.addEventListener('abort', quota.forget)
    const objectStore = transaction.objectStore.bind(transaction)
    transaction.objectStore = (name) => {
      const store = objectStore(name)
      const { _rawObjectStore: raw } = store as unknown as { _rawObjectStore: Store }
      quota.guard(raw)
      return store
    }
  }

  /** The library lets each request to open or delete wait for the one before. The first waits for the node. */
  class Queues extends Map<string, Promise<void>> {
    override get = (name: string) => super.get(name) ?? loaded()
  }
  const factory = Object.assign(new library.IDBFactory(), { _databases: saver.databases, _connectionQueues: new Queues() })
  const { open, deleteDatabase, databases } = library.IDBFactory.prototype
  factory.databases = () => loaded().then(() => databases.call(factory))
  factory.open = (...about) => {
    const request = open.apply(factory, about)
    request.addEventListener('upgradeneeded', () => watch(request.transaction))
    return request
  }
  factory.deleteDatabase = (...about) => {
    const request = deleteDatabase.apply(factory, about)
    request.addEventListener('success', saver.changed)
    return request
  }
  const { transaction } = library.IDBDatabase.prototype
  library.IDBDatabase.prototype.transaction = function (...about) {
    const begun = transaction.apply(this, about)
    watch(begun)
    return begun
  }

  for (const [name, value] of [...Object.entries(library).filter(([each]) => each.startsWith('IDB')), ['indexedDB', factory] as const]) {
    Object.defineProperty(window, name, { value, configurable: true, writable: true })
  }
  return saver.saved
}
