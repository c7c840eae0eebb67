/** Checks whether this browser can be a member, before anything is downloaded or joined. */
import { STORAGE_PROBE, trusted } from '../ui/workers'
import { PROBE_FILE, type ProbeResult } from './probeFile'

export type Obstacle = 'insecure' | 'framed' | 'no wasm' | 'unsupported' | 'old ios' | Exclude<ProbeResult, 'ok'>

/** Room for a new profile and its first photos, besides the cached program. */
const PROFILE_BYTES = 32 * 1024 ** 2

/** Returns what is wrong with the page's place, or what the browser lacks of the interfaces that the node needs. */
export function browserObstacle(): Obstacle | null {
  if (!isSecureContext) return 'insecure'
  if (top !== self) return 'framed' // a static host cannot forbid that, and the framing site could steer the user's clicks
  if (typeof WebAssembly === 'undefined') return 'no wasm'
  if (navigator.locks === undefined || navigator.storage?.getDirectory === undefined) return 'unsupported'
  return null
}

/** Reports whether a node has run in this browser before. It asks the file system, because a crash can lose writes to `localStorage`. */
export async function hasProfile(): Promise<boolean> {
  try {
    const folder = await navigator.storage.getDirectory()
    for await (const name of folder.keys()) if (name !== PROBE_FILE) return true
    return false
  } catch {
    return false // the probe says why
  }
}

/** Has a worker reserve so many bytes in a file, since only workers have access handles. */
function runProbe(bytes: number): Promise<ProbeResult> {
  const worker = new Worker(trusted(STORAGE_PROBE))
  const result = new Promise<ProbeResult>((resolve, reject) => {
    worker.addEventListener('message', ({ data }: MessageEvent<ProbeResult>) => resolve(data))
    worker.addEventListener('error', () => reject(new Error('the storage could not be tested')))
  })
  // oxlint-disable-next-line unicorn/require-post-message-target-origin
  worker.postMessage(bytes)
  return result.finally(() => worker.terminate())
}

/** Returns what keeps the browser from storing a new profile and a program of the given size. */
export async function storageObstacle(programBytes: number): Promise<Obstacle | null> {
  const needed = programBytes + PROFILE_BYTES
  const result = await runProbe(needed)
  if (result !== 'ok') return result
  const { quota = Infinity, usage = 0 } = await navigator.storage.estimate()
  return quota - usage < needed ? 'full' : null
}

/** Chromium reports at least this quota for a profile on a disk of that size, and a share of the memory for a private window. */
const CHROMIUM_DISK_QUOTA = 10 * 1024 ** 3

/**
 * Guesses whether this is a private window of Chromium, whose file system works but is deleted with the window. The guess is
 * wrong on a very small disk, on a computer with very much memory, and where Chromium reports one quota for all windows. So the
 * name form warns whenever persistent storage is refused, as it is in every private window.
 */
export async function seemsPrivate(): Promise<boolean> {
  if (!('userAgentData' in navigator)) return false
  const { quota = Infinity } = await navigator.storage.estimate()
  return quota < CHROMIUM_DISK_QUOTA
}
