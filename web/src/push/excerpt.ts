/** Opens and verifies the excerpt in a push (spec/server.md#excerpts). `SealExcerpts` in internal/wire makes it. */
import { isWebKitBefore } from '../installed/apple'
import { isKind, type Quote } from '../notifications/quote'
import { type Bytes, concat, fromBase64, keyOfDevice, utf8 } from '../text/bytes'
import type { Directory, ExcerptKey } from './database'
import { decrypt, open } from './hpke'

const SEALED_KEY_SIZE = 97
const SIGNATURE_SIZE = 64
/** A server retries a push for a day, and a push service keeps it for another. */
const MAX_AGE_MS = 2 * 24 * 3_600_000

export interface Sealed {
  chat: string
  from: string
  seq: number
  /** As base64. */
  excerpt: string
}

export interface Excerpt extends Quote {
  /** Unix ms. */
  sentAt: number
}

async function decryptWith(key: ExcerptKey, sealed: Bytes): Promise<Bytes> {
  const secret = await open(key.private, fromBase64(key.public), utf8('DeMes 1 preview reader'), sealed.slice(0, SEALED_KEY_SIZE))
  return decrypt(secret, new Uint8Array(12), sealed.slice(SEALED_KEY_SIZE))
}

async function isSigned({ chat, from, seq }: Sealed, signature: Bytes, json: Bytes): Promise<boolean> {
  const author = await crypto.subtle.importKey('raw', keyOfDevice(from), 'Ed25519', false, ['verify'])
  return crypto.subtle.verify('Ed25519', author, signature, concat(utf8(`DeMes 1 preview\0${chat}/${from}/${seq}\0`), json))
}

/** Reports whether this browser can open excerpts. Before Safari 18, a service worker loads no stored key (WebKit's bug 183167). */
export async function canOpenExcerpts(): Promise<boolean> {
  return !isWebKitBefore(18, 0) && crypto.subtle.generateKey('Ed25519', false, ['sign']).then(() => true, () => false)
}

const positive = (value: unknown) => (typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : undefined)

function parse(json: Bytes): Excerpt | undefined {
  const { sent_ms: sentAt, text, kind, uncaptioned } = JSON.parse(new TextDecoder().decode(json)) as Record<string, unknown>
  if (typeof sentAt !== 'number' || typeof text !== 'string') return undefined
  return { sentAt, text, kind: isKind(kind) ? kind : undefined, uncaptioned: positive(uncaptioned) }
}

/** Whether a device may post in a chat, and has not been seen with this message or a later one. */
function isNew({ chat, from, seq }: Sealed, { chats, pushed }: Directory): boolean {
  const authors = chats.get(chat)?.authors ?? {}
  return Object.hasOwn(authors, from) && seq > Math.max(authors[from] ?? 0, pushed.get(chat)?.shown[from] ?? 0)
}

/** Returns an excerpt, or undefined if anything about it is wrong. */
export async function openExcerpt(sealed: Sealed, directory: Directory, now: number): Promise<Excerpt | undefined> {
  if (directory.settings?.show !== 'text' || !isNew(sealed, directory)) return undefined
  try {
    const plain = await Promise.any(directory.keys.map((key) => decryptWith(key, fromBase64(sealed.excerpt))))
    const json = plain.slice(SIGNATURE_SIZE)
    const excerpt = (await isSigned(sealed, plain.slice(0, SIGNATURE_SIZE), json)) ? parse(json) : undefined
    return excerpt !== undefined && now - excerpt.sentAt < MAX_AGE_MS ? excerpt : undefined
  } catch {
    return undefined
  }
}
