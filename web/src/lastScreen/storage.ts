/**
 * Stores the last screen in the Cache API, which deletes an entry's file when it is erased. IndexedDB would keep the record for a
 * while. Each write has a new key in an entry of its own, so the freed blocks of a screen are useless without that.
 */
import type { LastScreen } from './screen'

const CACHE = 'demes last screen'
const [KEY, SCREEN] = ['/last-screen/key', '/last-screen/data']
const KEY_BYTES = 32

/** The version is authenticated, so another release cannot read a screen. A key encrypts once. */
const parametersFor = (version: string) => ({ name: 'AES-GCM', iv: new Uint8Array(12), additionalData: new TextEncoder().encode(version) })

const importKey = (raw: BufferSource) => crypto.subtle.importKey('raw', raw, 'AES-GCM', false, ['encrypt', 'decrypt'])

export interface ScreenStorage {
  read(): Promise<LastScreen | null>
  write(screen: LastScreen): Promise<void>
  erase(): Promise<void>
}

async function readEntry(address: string): Promise<ArrayBuffer> {
  const entry = await caches.match(address, { cacheName: CACHE })
  if (entry === undefined) throw new Error(`there is no ${address}`)
  return entry.arrayBuffer()
}

/** A browser that lacks or denies the Cache API has stored nothing. After any other error, it may have. */
async function hasCache(): Promise<boolean> {
  try {
    return 'caches' in globalThis && (await caches.has(CACHE))
  } catch (error) {
    if (error instanceof DOMException && error.name === 'SecurityError') return false
    throw error
  }
}

export const screenStorage = (version: string): ScreenStorage => ({
  async read() {
    try {
      const [key, sealed] = await Promise.all([readEntry(KEY), readEntry(SCREEN)])
      return JSON.parse(new TextDecoder().decode(await crypto.subtle.decrypt(parametersFor(version), await importKey(key), sealed))) as LastScreen
    } catch {
      return null
    }
  },

  async write(screen) {
    const key = crypto.getRandomValues(new Uint8Array(KEY_BYTES))
    const sealed = await crypto.subtle.encrypt(parametersFor(version), await importKey(key), new TextEncoder().encode(JSON.stringify(screen)))
    const cache = await caches.open(CACHE)
    await Promise.all([cache.put(KEY, new Response(key)), cache.put(SCREEN, new Response(sealed))])
  },

  async erase() {
    if (!(await hasCache())) return
    const cache = await caches.open(CACHE) // a deleted cache keeps its entries while the page has a handle
    await Promise.all([cache.delete(KEY), cache.delete(SCREEN)])
  },
})
