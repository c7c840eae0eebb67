/** Reads HEIC, the photos of phones, for browsers that cannot. The decoder is loaded when it is needed. */
import { HEIC_WORKER, trusted } from '../ui/workers'

export interface Task {
  code: ArrayBuffer
  file: ArrayBuffer
  side: number
}

/** No photo is larger, and no slow phone needs longer for one. */
export const PHOTO_BYTES = 64 * 1024 ** 2
const PATIENCE_MS = 60_000

/** Returns whether a file is HEIC or AVIF, whatever it is called. */
export async function brandOf(file: Blob): Promise<'heic' | 'avif' | undefined> {
  const head = String.fromCharCode(...new Uint8Array(await file.slice(4, 72).arrayBuffer()))
  if (!head.startsWith('ftyp')) return undefined
  if (/avi[fs]/u.test(head)) return 'avif'
  return /hei[cxms]/u.test(head) ? 'heic' : undefined
}

async function decode(file: Blob, side: number, signal?: AbortSignal): Promise<Blob | null> {
  const code = await (await fetch('/assets/libheif.wasm', { signal })).arrayBuffer()
  const task: Task = { code, file: await file.arrayBuffer(), side }
  const worker = new Worker(trusted(HEIC_WORKER))
  let timer
  const bitmap = await new Promise<ArrayBuffer | null>((done) => {
    const giveUp = () => done(null)
    timer = setTimeout(giveUp, PATIENCE_MS)
    signal?.addEventListener('abort', giveUp)
    worker.addEventListener('error', giveUp)
    worker.addEventListener('message', ({ data }: MessageEvent<ArrayBuffer | null>) => done(data))
    worker.postMessage(task, [task.code, task.file])
  })
  clearTimeout(timer)
  worker.terminate()
  return bitmap && new Blob([bitmap], { type: 'image/bmp' })
}

/** Pictures are decoded one at a time. Those that the user waits for do not stand behind the small ones of a gallery. */
const queues = { whole: Promise.resolve(), small: Promise.resolve() }

/** Returns a HEIC picture as a BMP, shrunk towards `side`; null for any other file, or a damaged one. */
export async function fromHeic(file: Blob, side: number, signal?: AbortSignal): Promise<Blob | null> {
  if (file.size > PHOTO_BYTES || (await brandOf(file).catch(() => undefined)) !== 'heic') return null
  const queue = side === Infinity ? 'whole' : 'small'
  const bitmap = queues[queue].then(() => decode(file, side, signal)).catch(() => null)
  queues[queue] = bitmap.then(() => undefined)
  return bitmap
}
