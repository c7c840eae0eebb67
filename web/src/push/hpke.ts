/** Opens one message of HPKE's base mode (RFC 9180), with DHKEM(P-256, HKDF-SHA256), HKDF-SHA256 and AES-128-GCM. */
import { type Bytes, concat, utf8 } from '../text/bytes'

export const CURVE = { name: 'ECDH', namedCurve: 'P-256' }

const POINT_SIZE = 65
const KEM = concat(utf8('HPKE-v1KEM'), [0, 0x10])
const SUITE = concat(utf8('HPKE-v1HPKE'), [0, 0x10, 0, 1, 0, 1])
const EMPTY = new Uint8Array()

async function hmac(secret: Bytes, data: Bytes): Promise<Bytes> {
  const key = await crypto.subtle.importKey('raw', secret, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign'])
  return new Uint8Array(await crypto.subtle.sign('HMAC', key, data))
}

/** WebCrypto takes no empty key, and HMAC pads a key with zeros. */
const extract = (suite: Bytes, label: string, input: Bytes, salt = new Uint8Array(32)) => hmac(salt, concat(suite, utf8(label), input))

/** `size` is at most one block. */
async function expand(suite: Bytes, label: string, secret: Bytes, info: Bytes, size: number): Promise<Bytes> {
  return (await hmac(secret, concat([0, size], suite, utf8(label), info, [1]))).slice(0, size)
}

export async function decrypt(secret: Bytes, iv: Bytes, sealed: Bytes): Promise<Bytes> {
  const key = await crypto.subtle.importKey('raw', secret, 'AES-GCM', false, ['decrypt'])
  return new Uint8Array(await crypto.subtle.decrypt({ name: 'AES-GCM', iv }, key, sealed))
}

/** `message` is the encapsulated key and the ciphertext. Throws unless it is for this key pair. */
export async function open(privateKey: CryptoKey, publicKey: Bytes, info: Bytes, message: Bytes): Promise<Bytes> {
  const point = message.slice(0, POINT_SIZE)
  const sender = await crypto.subtle.importKey('raw', point, CURVE, false, [])
  const agreed = new Uint8Array(await crypto.subtle.deriveBits({ name: 'ECDH', public: sender }, privateKey, 256))
  const shared = await expand(KEM, 'shared_secret', await extract(KEM, 'eae_prk', agreed), concat(point, publicKey), 32)
  const context = concat([0], await extract(SUITE, 'psk_id_hash', EMPTY), await extract(SUITE, 'info_hash', info))
  const secret = await extract(SUITE, 'secret', EMPTY, shared)
  const key = await expand(SUITE, 'key', secret, context, 16)
  return decrypt(key, await expand(SUITE, 'base_nonce', secret, context, 12), message.slice(POINT_SIZE))
}
