/** Collects a download as a Blob, which the browser holds outside the page. `Response.blob` would buffer all of it in WebKit's page. */
import { freeReceived } from './freeBytes'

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
    for (const bytes of this.#fresh) freeReceived(bytes)
    this.#fresh = []
    this.#freshSize = 0
  }
}
