/**
 * Persists each queued message before it enters its room, deletes it when it leaves the room, and resumes what ended tabs have
 * left. A message is in `sessionStorage`, without its files, until the database has it.
 */
import type { Api } from '../api/client'
import { keepUploads, type Upload, uploadsOf } from '../files/uploads'
import type { Header, OutboxDatabase, Persisted } from './outboxDatabase'
import { OutboxOwners } from './outboxOwners'
import type { Queued } from './state'
import { storedOutbox } from './storage'
import type { Store } from './store'

/** Files of more than this in one message are not copied: that would take as long as handing them to the node. */
export const MAX_PERSISTED_BYTES = 100 * 1024 ** 2
/** A storage that takes longer counts as refusing, so that it cannot stop the user from writing. */
const STORAGE_TIMEOUT_MS = 10_000

/** A message that this tab has to send. */
interface Entry extends Omit<Persisted, 'uploads'> {
  device: string
  owner: string
  /** `waiting` to enter its room: for the moment, or while the profile is locked. */
  phase: 'persisting' | 'waiting' | 'shown'
}

/** Resolves with false if the work fails or takes too long. */
function inTime(work: Promise<boolean>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, STORAGE_TIMEOUT_MS, false)
    void work.then(resolve, () => resolve(false)).finally(() => clearTimeout(timer))
  })
}

/** Puts a message into `sessionStorage`, or takes it out with null. */
function setInTab({ device, chat, item: { key } }: Entry, item: Queued | null): void {
  const queue = storedOutbox.get(device, chat)
  const replaced = queue.flatMap((each) => (each.key === key ? item ?? [] : each))
  const isNew = item !== null && !replaced.includes(item)
  storedOutbox.set(device, chat, isNew ? [...replaced, item] : replaced)
}

const isInTab = ({ device, chat, item }: Entry) => storedOutbox.get(device, chat).some(({ key }) => key === item.key)

export class PersistedOutbox {
  readonly #store: Store
  readonly #api: () => Api
  readonly #onShown: (chat: string) => void
  readonly #owners = new OutboxOwners(() => void this.resume())
  readonly #entries = new Map<string, Entry>()
  /** The keys of all messages that this tab has had. A record whose deletion is under way must not come back. */
  readonly #known = new Set<string>()
  readonly #databases = new Map<string, OutboxDatabase>()
  /** The ends of two queues: the database's operations, and the messages that wait for them. */
  #lastOperation: Promise<unknown> = Promise.resolve()
  #lastTurn: Promise<unknown> = Promise.resolve()
  #lastOrder = 0

  /** `onShown` is called when a message has entered its room. */
  constructor(store: Store, api: () => Api, onShown: (chat: string) => void) {
    this.#store = store
    this.#api = api
    this.#onShown = onShown
    store.subscribe(() => this.#follow())
  }

  /** Persists a message, and then shows it. It is marked `volatile` if the end of the tab would lose it, or its files. */
  async add(chat: string, item: Queued, uploads: readonly Upload[]): Promise<void> {
    const device = this.#store.get().node?.device ?? ''
    const order = Math.max(Date.now(), this.#lastOrder + 1)
    const entry: Entry = { device, owner: this.#owners.own, chat, order, item, phase: 'persisting' }
    this.#register(entry, uploads)
    setInTab(entry, item)
    this.#store.dispatch({ type: 'persisting', chat, change: 1 })
    const isWhole = await this.#inTurn(this.#write(entry, uploads))
    if (!isWhole) entry.item = { ...item, volatile: true }
    entry.phase = 'waiting'
    this.#follow()
    this.#store.dispatch({ type: 'persisting', chat, change: -1 })
  }

  /** Takes over the device's messages that no living tab sends. */
  async resume(): Promise<void> {
    const device = this.#store.get().node?.device
    if (device === undefined) return
    const listed = this.#operate(device, (database) => this.#adopt(device, database)).catch(() => [])
    await this.#inTurn(listed.then((headers) => {
      this.#adoptFromTab(device, headers)
      this.#follow()
      return true
    }))
  }

  /** Returns a message's place in the order of all tabs. */
  orderOf(key: string): number {
    return this.#entries.get(key)?.order ?? 0
  }

  /** Whether an earlier message of the same chat is still to be sent, and is not in this tab's room. */
  async isPreceded(key: string): Promise<boolean> {
    const entry = this.#entries.get(key)
    if (entry === undefined) return false
    const isElsewhere = (header: Header) => !this.#known.has(header.key) || this.#entries.get(header.key)?.phase === 'waiting'
    return inTime(this.#operate(entry.device, async (database) => {
      const earlier = (await database.list()).filter((header) => header.order < entry.order && isElsewhere(header))
      const records = await Promise.all(earlier.map((header) => database.peek(header.key)))
      return records.some((record) => record?.chat === entry.chat && record.item.problem === undefined)
    }))
  }

  /** Waits for some work and for all that was given before, each within its timeout. */
  #inTurn(work: Promise<boolean>): Promise<boolean> {
    const result = inTime(work)
    const turn = this.#lastTurn.then(() => result)
    this.#lastTurn = turn
    return turn
  }

  /** Runs an operation after all earlier ones. The key is requested once, so that messages are persisted while the node is off. */
  #operate<T>(device: string, operation: (database: OutboxDatabase) => Promise<T>): Promise<T> {
    const result = this.#lastOperation.then(async () => operation(this.#databases.get(device) ?? (await this.#open(device))))
    this.#lastOperation = result.catch(() => undefined)
    return result
  }

  async #open(device: string): Promise<OutboxDatabase> {
    if (!('indexedDB' in globalThis)) throw new Error('the browser has no IndexedDB')
    const [loaded, { key }] = await Promise.all([import('./outboxDatabase'), this.#api().outboxKey()])
    const database = await loaded.OutboxDatabase.of(device, key)
    this.#databases.set(device, database)
    return database
  }

  #register(entry: Entry, uploads: readonly Upload[]): void {
    const { key } = entry.item
    this.#entries.set(key, entry)
    this.#known.add(key)
    this.#lastOrder = Math.max(this.#lastOrder, entry.order)
    keepUploads(key, uploads)
    for (const { stop } of uploads) stop.signal.addEventListener('abort', () => this.#update(entry))
  }

  /** Writes a new record, without its files if they do not fit. Returns whether nothing was left out. */
  #write(entry: Entry, uploads: readonly Upload[]): Promise<boolean> {
    const contents = uploads.filter(({ from }) => from === undefined)
    const fits = contents.reduce((sum, { file }) => sum + file.size, 0) <= MAX_PERSISTED_BYTES
    return this.#operate(entry.device, async (database) => {
      await this.#owners.claim(entry.owner)
      const put = (files: readonly Upload[]) => database.put(entry.owner, { ...entry, uploads }, files)
      const isWhole = fits && (await put(contents).then(() => true, () => false))
      if (!isWhole) await put([])
      setInTab(entry, null)
      return isWhole
    })
  }

  /** Rewrites a record after its message has changed, or the user has taken out a file. */
  #update(entry: Entry): void {
    if (isInTab(entry)) setInTab(entry, entry.item)
    this.#operate(entry.device, async (database) => {
      if (!this.#entries.has(entry.item.key)) return
      await this.#owners.claim(entry.owner)
      await database.put(entry.owner, { ...entry, uploads: uploadsOf(entry.item.key) })
    }).catch(() => undefined)
  }

  #delete(entry: Entry): void {
    this.#entries.delete(entry.item.key)
    keepUploads(entry.item.key, [])
    setInTab(entry, null)
    this.#operate(entry.device, (database) => database.delete(entry.item.key)).catch(() => undefined)
  }

  /** Registers the records that are this tab's to send. Returns the headers of all the device's records. */
  async #adopt(device: string, database: OutboxDatabase): Promise<Header[]> {
    const headers = await database.list()
    for (const { key, owner } of headers.filter((header) => !this.#known.has(header.key))) {
      // One after the other, because a claim would be refused while another for the same owner is under way.
      // oxlint-disable-next-line no-await-in-loop
      const record = (await this.#owners.claim(owner)) ? await database.get(key).catch(() => null) : null
      if (record === null) continue
      const { uploads, ...rest } = record
      this.#register({ ...rest, item: { ...rest.item, volatile: undefined }, device, owner, phase: 'waiting' }, uploads)
    }
    return headers
  }

  /** Registers what a reload has left in `sessionStorage`, and moves it to the database. Earlier releases had no other place. */
  #adoptFromTab(device: string, persisted: readonly Header[]): void {
    const isNew = ({ key }: Queued) => !this.#known.has(key) && !persisted.some((header) => header.key === key)
    for (const chat of Object.keys(this.#store.get().rooms)) {
      let order = 0
      for (const item of storedOutbox.get(device, chat).filter(isNew)) {
        order = Math.max(Date.parse(item.at) || 0, order + 1)
        const entry: Entry = { device, owner: this.#owners.own, chat, order, item, phase: 'waiting' }
        this.#register(entry, [])
        this.#write(entry, []).catch(() => undefined)
      }
    }
  }

  /** Brings the entries and the rooms into step. */
  #follow(): void {
    for (const entry of [...this.#entries.values()].toSorted((a, b) => a.order - b.order)) {
      // A dispatch calls this method again, which may have ended the entry.
      if (entry.phase !== 'persisting' && this.#entries.has(entry.item.key)) this.#followOne(entry)
    }
  }

  #followOne(entry: Entry): void {
    const { node, rooms } = this.#store.get()
    const { chat, item: before } = entry
    if (node === null) {
      entry.phase = 'waiting' // locked: the rooms are gone from the page
      return
    }
    if (node.device !== entry.device) return this.#release(entry)
    if (entry.phase === 'waiting' && rooms[chat] !== undefined) return this.#show(entry)
    const item = rooms[chat]?.outbox.find(({ key }) => key === before.key)
    if (item === undefined) return this.#delete(entry)
    entry.item = item
    if (item.problem !== before.problem || item.stored !== before.stored) this.#update(entry)
  }

  #show(entry: Entry): void {
    entry.phase = 'shown'
    this.#store.dispatch({ type: 'queued', chat: entry.chat, item: { ...entry.item, sending: false, echo: undefined } })
    this.#onShown(entry.chat)
  }

  /** Leaves a message in the storage, because another profile now answers at this origin. */
  #release({ chat, item: { key } }: Entry): void {
    this.#entries.delete(key)
    this.#known.delete(key)
    keepUploads(key, [])
    this.#store.dispatch({ type: 'dropped', chat, key })
  }
}
