/** Reads a file that the node makes while it answers: a backup or a saved chat. */
import { isHomeScreenApp } from '../installed/homeScreen'
import { keepScreenOn } from '../ui/screenLock'
import { BlobParts, IN_MEMORY } from './blobParts'
import { ApiError, nameOf, unreachable } from './request'
import type { Download, Transport } from './transport'

/** A smaller file is collected, so that a failure leaves no part of it among the downloads. */
export const STREAMED_FROM = 4 * IN_MEMORY
const SLICE = 1024 ** 2

export interface MadeFile {
  name: string
  /** Null if the browser has saved the file while it came. */
  content: Blob | null
}

type Read = () => Promise<Uint8Array<ArrayBuffer> | undefined>

/** Adds to the parts until they have a size. Returns whether the file has ended. */
async function collect(read: Read, parts: BlobParts, size: number): Promise<boolean> {
  while (parts.size < size) {
    // oxlint-disable-next-line no-await-in-loop -- the chunks come one after the other
    const bytes = await read()
    if (bytes === undefined) return true
    parts.add(bytes)
  }
  return false
}

/* oxlint-disable no-await-in-loop -- the browser sets the pace */
async function stream(beginning: Blob, read: Read, download: Download): Promise<void> {
  try {
    for (let at = 0; at < beginning.size; at += SLICE) await download.write(new Uint8Array(await beginning.slice(at, at + SLICE).arrayBuffer()))
    for (let bytes = await read(); bytes !== undefined; bytes = await read()) await download.write(bytes)
    await download.finish()
  } finally {
    download.close()
  }
}
/* oxlint-enable no-await-in-loop */

/**
 * Streams a large file to the browser's downloads if the transport can, and collects any other: a share sheet takes only whole ones.
 * `onBytes` gets the total so far.
 */
export async function readMadeFile(transport: Transport, response: Response, signal: AbortSignal, onBytes?: (total: number) => void): Promise<MadeFile> {
  const name = nameOf(response)
  const type = response.headers.get('Content-Type') ?? ''
  const reader = response.body?.getReader()
  let total = 0
  const read: Read = async () => {
    const bytes = (await reader?.read())?.value
    total += bytes?.length ?? 0
    onBytes?.(total)
    return bytes
  }
  const parts = new BlobParts()
  const releaseScreen = keepScreenOn()
  try {
    const hasEnded = await collect(read, parts, STREAMED_FROM)
    const download = hasEnded || isHomeScreenApp() ? null : await transport.openDownload(name, signal)
    if (download !== null) {
      await stream(parts.finish(type), read, download)
      return { name, content: null }
    }
    await collect(read, parts, Infinity)
    return { name, content: parts.finish(type) }
  } catch (error) {
    reader?.cancel().catch(() => undefined)
    signal.throwIfAborted()
    throw error instanceof ApiError ? error : new ApiError(unreachable())
  } finally {
    releaseScreen()
  }
}
