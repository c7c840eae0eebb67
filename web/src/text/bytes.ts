/** Converts between bytes and the texts that carry them. */

export type Bytes = Uint8Array<ArrayBuffer>

export const utf8 = (text: string): Bytes => new TextEncoder().encode(text)

export const concat = (...parts: ArrayLike<number>[]): Bytes => Uint8Array.from(parts.flatMap((part) => Array.from(part)))

export const fromBase64 = (text: string): Bytes => Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0))

export const toBase64 = (raw: ArrayBuffer) => btoa(String.fromCharCode(...new Uint8Array(raw)))

/** Returns the public key that a device's id spells in base32. */
export function keyOfDevice(id: string): Bytes {
  const bits = Array.from(id, (letter) => 'abcdefghijklmnopqrstuvwxyz234567'.indexOf(letter).toString(2).padStart(5, '0')).join('')
  return Uint8Array.from(bits.match(/.{8}/gu) ?? [], (byte) => Number.parseInt(byte, 2))
}
