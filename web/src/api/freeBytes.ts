/**
 * Frees the memory of bytes that nobody reads again, unless they share their buffer. WebKit's garbage collector lets a
 * gigabyte of a file's chunks pile up, and Go references each chunk until its own collector runs.
 */
export function freeBytes(bytes: Uint8Array): void {
  const buffer: ArrayBufferLike & { transfer?(length: number): ArrayBuffer } = bytes.buffer // older browsers lack the method
  const ownsBuffer = bytes.length > 0 && bytes.length === buffer.byteLength
  if (ownsBuffer) buffer.transfer?.(0)
}

/**
 * Like `freeBytes`, for bytes from a message, a Blob or a response. Chromium holds these until it collects garbage, and
 * would no longer count them towards that: a whole file would pile up.
 */
export function freeReceived(bytes: Uint8Array): void {
  if (!navigator.userAgent.includes('Chrome/')) freeBytes(bytes)
}
