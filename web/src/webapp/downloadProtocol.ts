/**
 * What the page and the service worker share for a streamed download. Each holds a Web Lock while it takes part, because a port
 * does not report that its other end has gone.
 */

/** The page posts this to the worker, with a port. */
export interface DownloadOffer {
  kind: 'download'
  id: string
  name: string
}

/** What the worker says on the port. The page answers each `pull` with a chunk, or with null at the end. */
export type DownloadStep = 'ready' | 'pull' | 'done' | 'cancelled'

export const DOWNLOAD_PATH = '/download/'

export const lockOf = (side: 'page' | 'worker', id: string) => `demes download ${id} ${side}`

/** Resolves when the holder of a lock has released it, or has ended. */
export const whenReleased = (lock: string): Promise<unknown> => navigator.locks.request(lock, () => undefined)
