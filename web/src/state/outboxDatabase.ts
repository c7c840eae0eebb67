/**
 * Stores queued messages and their files in IndexedDB. They are encrypted under a key that only the unlocked node gives out,
 * because a browser does not overwrite what it deletes, and other profiles may use the same origin.
 */
import { newUpload, type Upload } from '../files/uploads'
import type { Queued } from './state'

const ITEMS = 'items'
/** The contents of files, by [the item's key, the upload's key]. Bytes, since WebKit does not always store a Blob. */
const FILES = 'files'
/** A larger file is stored in parts, each with its index added to the key: encrypting and storing make several copies in memory. */
export const PART_BYTES = 4 * 1024 ** 2
/** The record of a device that has not come back for so long is deleted. */
const MAX_AGE_MS = 30 * 24 * 3_600_000

/** A queued message with all that is needed to send it. */
export interface Persisted {
  chat: string
  /** The time when it was queued, in milliseconds, made unique. */
  order: number
  item: Queued
  uploads: readonly Upload[]
}

/** What is readable without the key. */
export interface Header {
  key: string
  device: string
  /** The tab that has queued it. */
  owner: string
  order: number
}

interface Sealed {
  iv: Uint8Array<ArrayBuffer>
  data: ArrayBuffer
}

interface Part extends Sealed {
  isLast: boolean
}

type Described = Pick<Upload, 'key' | 'from' | 'sound' | 'original' | 'fullSize'> & Pick<File, 'name' | 'type'>
type Body = Pick<Persisted, 'chat' | 'item'> & { uploads: Described[] }

function open(): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open('demes outbox', 1)
    request.addEventListener('upgradeneeded', () => {
      request.result.createObjectStore(ITEMS, { keyPath: 'key' })
      request.result.createObjectStore(FILES)
    })
    request.addEventListener('success', () => resolve(request.result))
    request.addEventListener('error', () => reject(request.error))
  })
}

/** Runs a transaction, and returns its request's result once it is on disk. Each has its own connection: a phone closes those of a hidden page. */
async function transact<T>(mode: IDBTransactionMode, work: (items: IDBObjectStore, files: IDBObjectStore) => IDBRequest): Promise<T> {
  const database = await open()
  try {
    const transaction = database.transaction([ITEMS, FILES], mode, { durability: 'strict' })
    const request = work(transaction.objectStore(ITEMS), transaction.objectStore(FILES))
    await new Promise((resolve, reject) => {
      transaction.addEventListener('complete', resolve)
      transaction.addEventListener('abort', () => reject(transaction.error))
    })
    return request.result as T
  } finally {
    database.close()
  }
}

const isLarge = ({ file }: Upload) => file.size > PART_BYTES
const contentsOf = (item: string) => IDBKeyRange.bound([item], [item, []])

const describe = ({ key, from, sound, original, fullSize, file: { name, type } }: Upload): Described => ({ key, from, sound, original, fullSize, name, type })

/** The records of one device. */
export class OutboxDatabase {
  readonly #device: string
  readonly #key: CryptoKey

  private constructor(device: string, key: CryptoKey) {
    this.#device = device
    this.#key = key
  }

  /** `secret` is the node's outbox key, in base64. */
  static async of(device: string, secret: string): Promise<OutboxDatabase> {
    const raw = Uint8Array.from(atob(secret), (letter) => letter.charCodeAt(0))
    return new OutboxDatabase(device, await crypto.subtle.importKey('raw', raw, 'AES-GCM', false, ['encrypt', 'decrypt']))
  }

  /** Writes or replaces a record, with the contents of `withContents`; earlier ones stay. No content is ever there without its record. */
  async put(owner: string, { chat, order, item, uploads }: Persisted, withContents: readonly Upload[] = []): Promise<void> {
    const body: Body = { chat, item, uploads: uploads.map(describe) }
    const header: Header = { key: item.key, device: this.#device, owner, order }
    const sealed = await this.#seal(new TextEncoder().encode(JSON.stringify(body)))
    const contents = new Map<string, Sealed>()
    // One after the other, so that only one is in memory twice.
    // oxlint-disable-next-line no-await-in-loop
    for (const { key, file } of withContents.filter((upload) => !isLarge(upload))) contents.set(key, await this.#seal(await file.arrayBuffer()))
    await transact('readwrite', (items, files) => {
      for (const [key, content] of contents) files.put(content, [item.key, key])
      return items.put({ ...header, ...sealed })
    })
    try {
      // oxlint-disable-next-line no-await-in-loop
      for (const upload of withContents.filter(isLarge)) await this.#putParts(item.key, upload)
    } catch (error) {
      await transact('readwrite', (_, files) => files.delete(contentsOf(item.key))) // the node needs the room
      throw error
    }
  }

  delete(key: string): Promise<void> {
    return transact('readwrite', (items, files) => {
      files.delete(contentsOf(key))
      return items.delete(key)
    })
  }

  /** Lists the device's records, and deletes the expired ones of other devices. */
  async list(): Promise<Header[]> {
    const all = await transact<Header[]>('readonly', (items) => items.getAll())
    const expired = all.filter(({ device, order }) => device !== this.#device && Date.now() - order > MAX_AGE_MS)
    await Promise.allSettled(expired.map(({ key }) => this.delete(key)))
    return all.filter(({ device }) => device === this.#device)
  }

  /** Reads a record; null if it is gone. It has no uploads unless all their contents are there. */
  async get(key: string): Promise<Persisted | null> {
    const record = await this.peek(key)
    if (record === null) return null
    const { chat, item, uploads } = record
    const restored = (await Promise.all(uploads.map((upload) => this.#restore(key, upload)))).filter((upload) => upload !== null)
    return { chat, order: record.order, item, uploads: restored.length === uploads.length ? restored : [] }
  }

  /** Reads a record without the contents of its files; null if it is gone. */
  async peek(key: string): Promise<(Body & Pick<Header, 'order'>) | null> {
    const record = await transact<(Header & Sealed) | undefined>('readonly', (items) => items.get(key))
    if (record === undefined) return null
    return { ...(JSON.parse(new TextDecoder().decode(await this.#unseal(record))) as Body), order: record.order }
  }

  async #restore(item: string, { name, type, ...upload }: Described): Promise<Upload | null> {
    const withContent = (...parts: BlobPart[]) => ({ ...newUpload(new File(parts, name, { type })), ...upload })
    if (upload.from !== undefined) return withContent()
    const sealed = await transact<Sealed | undefined>('readonly', (_, files) => files.get([item, upload.key]))
    const parts = sealed === undefined ? await this.#getParts(item, upload.key) : [await this.#unseal(sealed)]
    return parts === null ? null : withContent(...parts)
  }

  // oxlint-disable no-await-in-loop -- only one part is in memory
  async #putParts(item: string, { key, file }: Upload): Promise<void> {
    for (let index = 0; index * PART_BYTES < file.size; index++) {
      const end = (index + 1) * PART_BYTES
      const sealed = await this.#seal(await file.slice(end - PART_BYTES, end).arrayBuffer())
      const part: Part = { ...sealed, isLast: end >= file.size }
      await transact('readwrite', (_, files) => files.put(part, [item, key, index]))
    }
  }

  /** Reads the parts of a file; null unless all are there. */
  async #getParts(item: string, key: string): Promise<Blob[] | null> {
    const parts: Blob[] = []
    for (;;) {
      const part = await transact<Part | undefined>('readonly', (_, files) => files.get([item, key, parts.length]))
      if (part === undefined) return null
      parts.push(new Blob([await this.#unseal(part)]))
      if (part.isLast) return parts
    }
  }
  // oxlint-enable no-await-in-loop

  async #seal(plain: BufferSource): Promise<Sealed> {
    const iv = crypto.getRandomValues(new Uint8Array(12))
    return { iv, data: await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, this.#key, plain) }
  }

  #unseal({ iv, data }: Sealed): Promise<ArrayBuffer> {
    return crypto.subtle.decrypt({ name: 'AES-GCM', iv }, this.#key, data)
  }
}
