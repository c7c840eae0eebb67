/** Finishes recordings in a worker, which is loaded when it is needed. A file that takes too long cannot block the page. */
import { REMUX_WORKER, trusted } from '../ui/workers'

/** The first part is for loading the worker. */
const PATIENCE_MS = 5_000
const PATIENCE_MS_PER_BYTE = 0.002
/** An hour at four times the recorder's bit rate is less. */
const MAX_BYTES = 64 * 1024 ** 2

async function remuxInWorker(recording: Blob): Promise<ArrayBuffer | null> {
  const worker = new Worker(trusted(REMUX_WORKER))
  let timer
  try {
    return await new Promise((resolve, reject) => {
      timer = setTimeout(() => resolve(null), PATIENCE_MS + recording.size * PATIENCE_MS_PER_BYTE)
      worker.addEventListener('error', () => resolve(null))
      worker.addEventListener('message', ({ data }: MessageEvent<ArrayBuffer | null>) => resolve(data))
      recording.arrayBuffer().then((bytes) => worker.postMessage(bytes, [bytes]), reject)
    })
  } finally {
    clearTimeout(timer)
    worker.terminate()
  }
}

/** Returns a recording as a file in which browsers can seek, or the recording itself if that fails. */
export async function finish(recording: Blob): Promise<Blob> {
  if (recording.size > MAX_BYTES) return recording
  const finished = await remuxInWorker(recording).catch(() => null)
  return finished === null ? recording : new Blob([finished], { type: recording.type })
}
