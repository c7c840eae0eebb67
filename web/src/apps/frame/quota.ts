/** Refuses a write for which the node has no room, as a browser does. */
import type { Database, Row, Store } from './snapshot'
import { sizeOf } from './values'

/** What the node keeps of an app's databases, less some room for their names and indexes. */
const QUOTA_BYTES = (20 << 20) - (64 << 10)

const sizes = new WeakMap<Row, number>()

function sizeOfRow(row: Row): number {
  const size = sizes.get(row) ?? sizeOf([row.key, row.value]) + ','.length
  sizes.set(row, size)
  return size
}

export class Quota {
  readonly #databases: Map<string, Database>
  readonly #guarded = new WeakSet<Store>()
  /** At least what the rows take. They are counted again only when this is too much. */
  #most = Infinity

  constructor(databases: Map<string, Database>) {
    this.#databases = databases
  }

  /** Has the rows counted again: a transaction that is taken back may bring back deleted ones. */
  forget = (): void => {
    this.#most = Infinity
  }

  guard(store: Store): void {
    if (this.#guarded.has(store)) return
    this.#guarded.add(store)
    const write = store.storeRecord.bind(store)
    store.storeRecord = (row, isNew, undo) => {
      if (undo === undefined) return write(row) // it comes from the node
      const steps: (() => void)[] = []
      const key = write(row, isNew, steps)
      if (!this.#hasRoom(row)) {
        for (let step = steps.pop(); step !== undefined; step = steps.pop()) step()
        throw new DOMException('The storage of this app is full.', 'QuotaExceededError')
      }
      undo.push(...steps)
      return key
    }
  }

  #hasRoom(added: Row): boolean {
    this.#most += sizeOfRow(added)
    if (this.#most <= QUOTA_BYTES) return true
    this.#most = 0
    for (const { rawObjectStores } of this.#databases.values()) {
      for (const { records } of rawObjectStores.values()) for (const row of records.values()) this.#most += sizeOfRow(row)
    }
    return this.#most <= QUOTA_BYTES
  }
}
