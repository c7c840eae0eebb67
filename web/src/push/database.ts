/** What the service worker of the browser app needs for a push, in IndexedDB. It reads this without the node. */
import { resultOf } from '../state/idbRequest'

/** What the page knows of a chat. */
export interface ChatEntry {
  id: string
  /** Missing while the user hides names. */
  title?: string
  /** The title is the other person's name. */
  isPair: boolean
  /** The other people's names, by device. */
  names: Record<string, string>
  /** The devices whose excerpts may show, each with the sequence number up to which its messages are not new. */
  authors: Record<string, number>
  unread: number
}

/** What pushes have added to a chat. */
export interface PushedEntry {
  /** The messages that the page has not seen. */
  count: number
  /** Those that it has seen were read on another device. */
  isRead?: boolean
  /** When the server sent the newest push, in Unix ms. */
  atMs?: number
  /** The last excerpt that was shown of each device. */
  shown: Record<string, number>
}

export interface ExcerptKey {
  /** As base64. */
  public: string
  private: CryptoKey
  /** Unix ms. */
  madeAt: number
  endsAt: number
}

export interface Settings {
  show: 'text' | 'name' | 'nothing'
  sound: boolean
  language: string
}

export interface Directory {
  /** Missing until the page has stored them. */
  settings?: Settings
  keys: ExcerptKey[]
  chats: Map<string, ChatEntry>
  pushed: Map<string, PushedEntry>
}

const STORES = ['chats', 'pushed', 'device'] as const
type Stores = Record<(typeof STORES)[number], IDBObjectStore>

/** Runs a transaction, and returns the result of `work` once that is stored. Each has its own connection: a phone closes those of a hidden page. */
async function transact<T>(mode: IDBTransactionMode, work: (stores: Stores) => Promise<T>): Promise<T> {
  const opening = indexedDB.open('demes cards', 1)
  opening.addEventListener('upgradeneeded', () => STORES.forEach((name) => opening.result.createObjectStore(name)))
  const database = await resultOf(opening)
  try {
    const transaction = database.transaction(STORES, mode)
    const stored = new Promise((resolve, reject) => {
      transaction.addEventListener('complete', resolve)
      transaction.addEventListener('abort', () => reject(transaction.error))
    })
    const stores = { chats: transaction.objectStore('chats'), pushed: transaction.objectStore('pushed'), device: transaction.objectStore('device') }
    const [result] = await Promise.all([work(stores), stored])
    return result
  } finally {
    database.close()
  }
}

async function entriesOf<T>(store: IDBObjectStore): Promise<Map<string, T>> {
  const [keys, values] = await Promise.all([resultOf(store.getAllKeys()), resultOf(store.getAll() as IDBRequest<T[]>)])
  return new Map(values.map((value, at) => [String(keys[at]), value]))
}

export const readDirectory = (): Promise<Directory> => transact('readonly', async ({ chats, pushed, device }) => ({
  settings: await resultOf(device.get('settings') as IDBRequest<Settings | undefined>),
  keys: (await resultOf(device.get('keys') as IDBRequest<ExcerptKey[] | undefined>)) ?? [],
  chats: await entriesOf<ChatEntry>(chats),
  pushed: await entriesOf<PushedEntry>(pushed),
}))

/** Stores the settings and some chats, whose pushed messages the page has now counted. Erases every chat but those in `all`. */
export const writeChats = (settings: Settings, changed: readonly ChatEntry[], all: ReadonlySet<string>) => transact('readwrite', async ({ chats, pushed, device }) => {
  device.put(settings, 'settings')
  for (const entry of changed) chats.put(entry, entry.id)
  for (const id of await resultOf(chats.getAllKeys())) {
    if (!all.has(String(id))) chats.delete(id)
  }
  for (const [id, { shown }] of await entriesOf<PushedEntry>(pushed)) {
    if (!all.has(id)) pushed.delete(id)
    else if (changed.some((entry) => entry.id === id)) pushed.put({ count: 0, shown }, id)
  }
})

export const writePushed = (chat: string, entry: PushedEntry) => transact('readwrite', async ({ pushed }) => void pushed.put(entry, chat))

/** Deletes the keys that have ended, applies a change to the others, and returns the result. */
export const changeKeys = (now: number, change = (keys: ExcerptKey[]) => keys) => transact('readwrite', async ({ device }) => {
  const stored = (await resultOf(device.get('keys') as IDBRequest<ExcerptKey[] | undefined>)) ?? []
  const keys = change(stored.filter(({ endsAt }) => now < endsAt))
  device.put(keys, 'keys')
  return keys
})

export const eraseDirectory = () => transact('readwrite', async (stores) => STORES.forEach((name) => stores[name].clear()))
