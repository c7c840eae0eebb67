/** Makes and replaces this browser's excerpt keys. No script can read a private one. */
import type { Api } from '../api/client'
import type { Wake } from '../api/types'
import { toBase64 } from '../text/bytes'
import { changeKeys, type ExcerptKey } from './database'
import { CURVE } from './hpke'

const WEEK_MS = 7 * 24 * 3_600_000
/** `ExcerptKeyTTL` in internal/wire. */
const LIFE_MS = 4 * WEEK_MS

async function newKey(now: number): Promise<ExcerptKey> {
  const pair = await crypto.subtle.generateKey(CURVE, false, ['deriveBits'])
  return { public: toBase64(await crypto.subtle.exportKey('raw', pair.publicKey)), private: pair.privateKey, madeAt: now, endsAt: now + LIFE_MS }
}

/** Returns the newest key, which is replaced after a week. Authors may still use the one before, so that lasts another. */
async function currentKey(now: number): Promise<ExcerptKey> {
  const newest = (await changeKeys(now)).at(-1)
  if (newest !== undefined && Math.abs(now - newest.madeAt) < WEEK_MS) return newest
  const next = await newKey(now)
  await changeKeys(now, () => (newest === undefined ? [next] : [{ ...newest, endsAt: Math.min(newest.endsAt, now + WEEK_MS) }, next]))
  return next
}

/** Gives the node the current key if the user wants excerpts, and otherwise deletes all keys. */
export async function renewExcerptKey(api: Api, wake: Wake, showsText: boolean, now = Date.now()): Promise<void> {
  const isWanted = wake.on && wake.previews === 'on' && showsText
  if (!isWanted) await changeKeys(now, () => [])
  const key = isWanted ? (await currentKey(now)).public : undefined
  if (key !== wake.preview_key) await api.wake.setPreviews(wake.previews === 'on', key)
}
