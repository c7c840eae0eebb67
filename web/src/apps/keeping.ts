/** How long after a change an app's storage is kept: an app can change it all the time. */
const KEEP_AFTER_MS = 1_000

/** Hands the newest form of something to the node, a moment after it has changed. At most one waits. */
export class Keeping<T> {
  readonly #keep: (value: T) => Promise<unknown>
  #waiting: T | null = null
  #timer: ReturnType<typeof setTimeout> | undefined
  #kept: Promise<unknown> = Promise.resolve()

  /** `keep` reports its errors itself. */
  constructor(keep: (value: T) => Promise<unknown>) {
    this.#keep = keep
  }

  change(value: T): void {
    this.#waiting = value
    this.#timer ??= setTimeout(() => void this.now(), KEEP_AFTER_MS)
  }

  /** Ends when the node has the newest form. */
  now(): Promise<unknown> {
    clearTimeout(this.#timer)
    this.#kept = this.#kept.then(() => {
      const value = this.#waiting
      this.#waiting = null
      this.#timer = undefined
      return value === null ? undefined : this.#keep(value)
    })
    return this.#kept
  }
}
