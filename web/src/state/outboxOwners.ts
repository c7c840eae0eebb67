/** Decides which tab sends a persisted message: the one that has queued it, and after its end one other tab. Each owner is a Web Lock. */
import { isWebapp } from '../webapp/site'

export class OutboxOwners {
  /** The owner of what this tab queues. */
  readonly own = crypto.randomUUID()
  readonly #held = new Set<string>()
  readonly #awaited = new Set<string>()
  readonly #onInherited: () => void

  /** `onInherited` is called when a tab has ended whose messages `claim` was refused. */
  constructor(onInherited: () => void) {
    this.#onInherited = onInherited
  }

  /** Reports whether this tab sends an owner's messages. If so, it does for as long as it lives. */
  async claim(owner: string): Promise<boolean> {
    // In the browser app only one tab has a node. The tab that has lost it lives on, and would keep its lock.
    const needsLock = !isWebapp() && Boolean(navigator.locks)
    if (!needsLock || this.#held.has(owner)) return true
    if (this.#awaited.has(owner)) return false
    if (await this.#hold(owner, { ifAvailable: true })) return true
    this.#awaited.add(owner)
    void this.#hold(owner, {}).then(this.#onInherited)
    return false
  }

  #hold(owner: string, options: LockOptions): Promise<boolean> {
    return new Promise((resolve, reject) => {
      navigator.locks.request(`demes outbox ${owner}`, options, (lock) => {
        if (lock === null) return resolve(false)
        this.#held.add(owner)
        resolve(true)
        return new Promise<never>(() => undefined)
      }).catch(reject)
    })
  }
}
