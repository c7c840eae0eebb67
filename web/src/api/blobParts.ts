/** Collects a download as a Blob, which the browser holds outside the page. `Response.blob` would buffer all of it in WebKit's page. */
import { freeBytes } from './freeBytes'

/** So much of a file is in the page's memory. */
export const IN_MEMORY = 16 * 1024 ** 2

export class BlobParts {
  readonly #parts: Blob[] = []
  #fresh: Uint8Array<ArrayBuffer>[] = []
  #freshSize = 0
  #size = 0

  get size(): number {
    return this.#size
  }

  /** Takes the bytes over: the caller must not use them again. */
  add(bytes: Uint8Array<ArrayBuffer>): void {
    this.#fresh.push(bytes)
    this.#freshSize += bytes.length
    this.#size += bytes.length
    if (this.#freshSize >= IN_MEMORY) this.#flush()
  }

  finish(type: string): Blob {
    this.#flush()
    return new Blob(this.#parts, { type })
  }

  #flush(): void {
    this.#parts.push(new Blob(this.#fresh))
    for (const bytes of this.#fresh) freeBytes(bytes)
    this.#fresh = []
    this.#freshSize = 0
  }
}

/** Reads the body of a response that cannot be resumed. `onBytes` gets the total so far. */
export async function readBlob({ body, headers }: Response, onBytes?: (total: number) => void): Promise<Blob> {
  const parts = new BlobParts()
  const reader = body?.getReader()
  for (;;) {
    // oxlint-disable-next-line no-await-in-loop -- the chunks come one after the other
    const bytes = (await reader?.read())?.value
    if (bytes === undefined) return parts.finish(headers.get('Content-Type') ?? '')
    parts.add(bytes)
    onBytes?.(parts.size)
  }
}
