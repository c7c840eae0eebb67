/** The key with which this browser signs in. Scripts can use it but not read it. The page and its service worker share it. */
import { toBase64 } from '../text/bytes'
import { resultOf } from './idbRequest'

const STORE = 'keys'
const ENTRY = 'browser'
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256' }
/** Prefix of what is signed, so that the signature cannot be used for anything else. */
const CONTEXT = 'DeMes 1 browser\0'

interface Kept {
  /** What the node calls this browser. */
  id: string
  key: CryptoKey
}

async function keys(mode: IDBTransactionMode): Promise<IDBObjectStore> {
  const opening = indexedDB.open('demes', 1)
  opening.addEventListener('upgradeneeded', () => opening.result.createObjectStore(STORE))
  return (await resultOf(opening)).transaction(STORE, mode).objectStore(STORE)
}

export const canKeepKey = () => 'indexedDB' in globalThis && globalThis.crypto?.subtle !== undefined

export async function keptKey(): Promise<Kept | undefined> {
  return canKeepKey() ? ((await resultOf((await keys('readonly')).get(ENTRY))) as Kept | undefined) : undefined
}

export async function keepKey(kept: Kept): Promise<void> {
  await resultOf((await keys('readwrite')).put(kept, ENTRY))
}

/** Returns a new key, and its public half for the node. */
export async function newKey(): Promise<{ key: CryptoKey; publicKey: string }> {
  const pair = await crypto.subtle.generateKey(ALGORITHM, false, ['sign', 'verify'])
  return { key: pair.privateKey, publicKey: toBase64(await crypto.subtle.exportKey('raw', pair.publicKey)) }
}

export async function sign({ key }: Kept, question: string): Promise<string> {
  return toBase64(await crypto.subtle.sign({ name: 'ECDSA', hash: 'SHA-256' }, key, new TextEncoder().encode(CONTEXT + question)))
}
