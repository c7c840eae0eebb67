/**
 * Keeps this browser signed in across restarts of the node. The browser holds a private key that scripts can use but not
 * read; the node knows the public key and asks for a signature. A browser that cannot store the key has to sign in again.
 */
import { askBrowser, proveBrowser, rememberBrowser } from '../api/client'

const STORE = 'keys'
const ENTRY = 'browser'
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256' }
/** Prefix of what is signed, so that the signature cannot be used for anything else. */
const CONTEXT = 'DeMes 1 browser\0'

interface Kept {
  id: string
  key: CryptoKey
}

const done = <T>(request: IDBRequest<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    request.addEventListener('success', () => resolve(request.result))
    request.addEventListener('error', () => reject(request.error ?? new Error('the browser keeps no keys')))
  })

async function keys(mode: IDBTransactionMode): Promise<IDBObjectStore> {
  const opening = indexedDB.open('demes', 1)
  opening.addEventListener('upgradeneeded', () => opening.result.createObjectStore(STORE))
  return (await done(opening)).transaction(STORE, mode).objectStore(STORE)
}

const canStay = () => 'indexedDB' in globalThis && globalThis.crypto?.subtle !== undefined

const base64 = (raw: ArrayBuffer) => btoa(String.fromCharCode(...new Uint8Array(raw)))

/** Returns a token for the running node, or null if this browser is not signed in. */
export async function signIn(): Promise<string | null> {
  if (!canStay()) return null
  try {
    const kept = (await done((await keys('readonly')).get(ENTRY))) as Kept | undefined
    if (kept === undefined) return null
    const question = await askBrowser(kept.id)
    const text = new TextEncoder().encode(CONTEXT + question)
    const signature = await crypto.subtle.sign({ name: 'ECDSA', hash: 'SHA-256' }, kept.key, text)
    return await proveBrowser(kept.id, question, base64(signature))
  } catch {
    return null
  }
}

/** Reports whether a service worker gets this page's requests. The page has none, so it is another program's. */
export const isUnderWorker = () => 'serviceWorker' in navigator && navigator.serviceWorker.controller !== null

/** Removes the service workers, and loads the page again with the fragment that it was opened with. */
export async function leaveWorker(fragment: string): Promise<void> {
  const workers = await navigator.serviceWorker.getRegistrations()
  await Promise.all(workers.map((worker) => worker.unregister()))
  history.replaceState(null, '', location.pathname + fragment)
  location.reload()
}

/** Signs this browser in for good, with a token from elsewhere. Returns the browser's own token. */
export async function staySignedIn(token: string): Promise<string> {
  const again = await signIn()
  if (again !== null || !canStay()) return again ?? token
  try {
    const pair = await crypto.subtle.generateKey(ALGORITHM, false, ['sign', 'verify'])
    const made = await rememberBrowser(token, base64(await crypto.subtle.exportKey('raw', pair.publicKey)))
    await done((await keys('readwrite')).put({ id: made.id, key: pair.privateKey } satisfies Kept, ENTRY))
    return made.token
  } catch {
    return token
  }
}
