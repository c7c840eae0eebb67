// @vitest-environment node
import { expect, it } from 'vitest'
import { install } from './databases'
import { textOf, valueOf } from './values'

const asked = <T>(request: IDBRequest<T>) => new Promise<T>((done, failed) => {
  request.addEventListener('success', () => done(request.result))
  request.addEventListener('error', () => failed(request.error))
})

/** Starts an app with what the node has. */
function start(node: { has: string }) {
  const window = {} as { indexedDB: IDBFactory }
  const saved = install(window, { load: async () => node.has, save: (snapshot) => void (node.has = snapshot) })
  const open = () => {
    const opening = window.indexedDB.open('notes', 3)
    opening.addEventListener('upgradeneeded', () => {
      opening.result.createObjectStore('notes', { keyPath: 'id', autoIncrement: true }).createIndex('tags', 'tags', { multiEntry: true })
      opening.result.createObjectStore('files')
    })
    return asked(opening)
  }
  return { indexedDB: window.indexedDB, open, saved }
}

it('has an app find its rows, indexes and next key again, and nothing of what it has taken back', async () => {
  const node = { has: '' }
  const first = start(node)
  const database = await first.open()
  const writing = database.transaction(['notes', 'files'], 'readwrite')
  for (const tags of [['a', 'b'], ['b'], ['c']]) writing.objectStore('notes').add({ tags })
  writing.objectStore('notes').delete(3)
  writing.objectStore('files').put(new Blob(['a photo'], { type: 'image/png' }), ['of', new Date(5)])
  const undone = database.transaction('files', 'readwrite')
  await asked(undone.objectStore('files').clear())
  undone.abort()
  await first.saved()

  const second = start(node)
  expect(await second.indexedDB.databases()).toEqual([{ name: 'notes', version: 3 }])
  const again = await second.open()
  const reading = again.transaction(['notes', 'files'], 'readwrite')
  const [tagged, next, photo] = await Promise.all([
    asked(reading.objectStore('notes').index('tags').getAllKeys('b')), asked(reading.objectStore('notes').add({})), asked<Blob>(reading.objectStore('files').get(['of', new Date(5)])),
  ])
  expect([tagged, next, photo.type, await photo.text()]).toEqual([[1, 2], 4, 'image/png', 'a photo'])
  again.close()
  await asked(second.indexedDB.deleteDatabase('notes'))
  await second.saved()
  expect(await start(node).indexedDB.databases()).toEqual([])
})

it('keeps every kind of value as it is', async () => {
  const twice = { a: 1 }
  const value: Record<string, unknown> = {
    plain: [null, undefined, true, 'array', ['array'], '\ud800', 1.5, -0, NaN, -Infinity, 10n ** 30n], own: JSON.parse('{"__proto__":1}'),
    others: [new Date(7), /a/giu, new Set([twice]), new Map([[twice, [twice]]]), new Uint8Array([0, 255]).buffer, new Float32Array([1, 2, 3]).subarray(1)],
  }
  value['itself'] = value
  const back = valueOf(JSON.parse(await textOf(value))) as typeof value
  expect(back).toEqual(value)
  expect(back['itself']).toBe(back)
  const file = valueOf(JSON.parse(await textOf(new File(['x'.repeat(20_000)], 'a.txt', { lastModified: 9 })))) as File
  expect([file.name, file.lastModified, await file.text()]).toEqual(['a.txt', 9, 'x'.repeat(20_000)])
})

it('refuses a write for which the node has no room, and keeps the next', async () => {
  const node = { has: '' }
  const app = start(node)
  const database = await app.open()
  const put = (value: unknown, key: string) => asked(database.transaction('files', 'readwrite').objectStore('files').put(value, key))
  const large = 'x'.repeat(12_000_000)
  await put(large, 'first')
  await put(large, 'first') // in place of the old one
  await expect(put(new Blob([large]), 'second')).rejects.toMatchObject({ name: 'QuotaExceededError' })
  await put('small', 'third')
  await app.saved()
  expect(await asked((await start(node).open()).transaction('files').objectStore('files').getAllKeys())).toEqual(['first', 'third'])
}, 30_000)
