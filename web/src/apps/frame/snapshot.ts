/** All databases of an app as one text, and back. */
import { IDBFactory as Factory } from 'fake-indexeddb'
import { textOf, valueOf } from './values'

// The parts of fake-indexeddb that are read here. It has no public way to list everything at one moment.
export interface Row { key: IDBValidKey; value: unknown }
interface Index { name: string; keyPath: string | string[]; multiEntry: boolean; unique: boolean }
export interface Store {
  name: string
  keyPath: string | string[] | null
  keyGenerator: { num: number } | null
  rawIndexes: Map<string, Index>
  records: { values: () => Iterable<Row> }
  storeRecord: (row: Row, isNew?: boolean, undo?: (() => void)[]) => IDBValidKey
}
export interface Database { name: string; version: number; rawObjectStores: Map<string, Store>; transactions: { mode: string; _started: boolean; _state: string }[] }

/** The stored form. Rows are pairs of key and value, as values.ts writes them. */
interface Kept {
  name: string
  version: number
  stores: { name: string; keyPath: Store['keyPath']; lastKey: number | null; indexes: Index[]; rows: unknown[] }[]
}

/** A row never changes: a new one takes its place. So each is written only once. */
const written = new WeakMap<Row, Promise<string>>()

function textOfRow(row: Row): Promise<string> {
  const text = written.get(row) ?? textOf([row.key, row.value])
  written.set(row, text)
  return text
}

/** Writes an object whose last field is a list of texts that are JSON already. */
const withList = async (object: object, field: string, list: Promise<string>[]) => `${JSON.stringify(object).slice(0, -1)},"${field}":[${(await Promise.all(list)).join(',')}]}`

function textOfStore({ name, keyPath, keyGenerator, rawIndexes, records }: Store): Promise<string> {
  const indexes = Array.from(rawIndexes.values(), (index): Index => ({ name: index.name, keyPath: index.keyPath, multiEntry: index.multiEntry, unique: index.unique }))
  return withList({ name, keyPath, lastKey: keyGenerator?.num ?? null, indexes }, 'rows', Array.from(records.values(), textOfRow))
}

/** Returns the databases as they are at the moment of the call. */
export async function snapshotOf(databases: Map<string, Database>): Promise<string> {
  const all = [...databases.values()].filter(({ version }) => version > 0)
    .map(({ name, version, rawObjectStores }) => withList({ name, version }, 'stores', Array.from(rawObjectStores.values(), textOfStore)))
  return `[${(await Promise.all(all)).join(',')}]`
}

function fill(database: IDBDatabase, { name, keyPath, lastKey, indexes, rows }: Kept['stores'][number]): void {
  const store = database.createObjectStore(name, { keyPath, autoIncrement: lastKey !== null })
  for (const index of indexes) store.createIndex(index.name, index.keyPath, index)
  // Not by requests: each would take a task of its own.
  const { _rawObjectStore: raw } = store as unknown as { _rawObjectStore: Store }
  for (const packed of rows) {
    const [key, value] = valueOf(packed) as [IDBValidKey, unknown]
    raw.storeRecord({ key, value })
  }
  if (raw.keyGenerator !== null) raw.keyGenerator.num = lastKey ?? 0
}

/** Adds the databases of a snapshot, which is empty if there are none. */
export async function restore(snapshot: string, databases: Map<string, Database>): Promise<void> {
  const factory = Object.assign(new Factory(), { _databases: databases })
  await Promise.all((JSON.parse(snapshot || '[]') as Kept[]).map(({ name, version, stores }) => new Promise((done, failed) => {
    const opening = factory.open(name, version)
    opening.addEventListener('upgradeneeded', () => stores.forEach((store) => fill(opening.result, store)))
    opening.addEventListener('success', () => done(opening.result.close()))
    opening.addEventListener('error', () => failed(opening.error))
  })))
}
