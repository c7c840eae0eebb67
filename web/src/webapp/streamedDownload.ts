/** Saves a file through the service worker while its bytes come: see worker/downloads.ts. */
import { ApiError } from '../api/request'
import type { Download } from '../api/transport'
import { canHaveWorker } from '../installed/registration'
import { harmlessFileName } from '../text/harmless'
import { t } from '../words/words'
import { DOWNLOAD_PATH, type DownloadOffer, type DownloadStep, lockOf, whenReleased } from './downloadProtocol'

/** A download that has not begun by then is given up. */
const START_TIMEOUT_MS = 15_000
/** Browsers end a service worker after 30 s without an event. */
const KEEP_RUNNING_MS = 10_000

/** The frame of the last download. It stays, since the browser may still be asking the user about that. */
let frame: HTMLIFrameElement | undefined

/** Requests an address in a frame. With a link, Chromium would bypass the service worker, and a navigation would disturb the page. */
function request(path: string): void {
  frame?.remove()
  frame = Object.assign(document.createElement('iframe'), { hidden: true, src: path })
  document.body.append(frame)
}

/** Takes a lock, and returns the function that releases it. */
const hold = (lock: string) => new Promise<() => void>((held, refused) => {
  navigator.locks.request(lock, () => new Promise<void>((release) => held(release))).catch(refused)
})

/** Begins a download. Resolves with null if no service worker serves the page, or if the browser does not ask it for the bytes. */
export async function openDownload(name: string, signal: AbortSignal): Promise<Download | null> {
  const worker = canHaveWorker() ? navigator.serviceWorker.controller : null
  if (worker === null) return null
  const id = crypto.randomUUID()
  const release = await hold(lockOf('page', id))
  const { port1: port, port2 } = new MessageChannel()
  const steps = new TransformStream<DownloadStep, DownloadStep>()
  const [writer, reader] = [steps.writable.getWriter(), steps.readable.getReader()]
  const cancel = () => void writer.write('cancelled')
  const comes = async (step: DownloadStep) => (await reader.read()).value === step
  const ticker = setInterval(() => worker.postMessage('keep running', []), KEEP_RUNNING_MS)
  const close = () => {
    clearInterval(ticker)
    signal.removeEventListener('abort', cancel)
    release()
  }
  signal.addEventListener('abort', cancel)
  port.addEventListener('message', ({ data }: MessageEvent<DownloadStep>) => void writer.write(data))
  port.start()

  const timer = setTimeout(cancel, START_TIMEOUT_MS)
  worker.postMessage({ kind: 'download', id, name } satisfies DownloadOffer, [port2])
  const isOffered = await comes('ready') && !signal.aborted
  if (isOffered) {
    void whenReleased(lockOf('worker', id)).then(cancel)
    request(DOWNLOAD_PATH + id)
  }
  const hasBegun = isOffered && await comes('pull')
  clearTimeout(timer)
  if (!hasBegun) {
    close()
    return null
  }

  async function send(bytes: Uint8Array<ArrayBuffer> | null): Promise<void> {
    port.postMessage(bytes, bytes === null ? [] : [bytes.buffer])
    if (await comes(bytes === null ? 'done' : 'pull')) return
    throw new ApiError({ code: 'save', title: t('{name} wasn’t saved', { name: harmlessFileName(name) }), detail: '' })
  }
  return { write: send, finish: () => send(null), close }
}
