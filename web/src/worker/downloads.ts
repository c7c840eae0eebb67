/** Answers a request with the bytes that the page sends, so that the browser writes them straight to a file. Nothing is stored. */
import { freeReceived } from '../api/freeBytes'
import { DOWNLOAD_PATH, type DownloadOffer, type DownloadStep, lockOf, whenReleased } from '../webapp/downloadProtocol'

const NO_CONTENT = 204

/** The responses that wait for their request, by path. */
const offered = new Map<string, Response>()

/** Escapes a file's name as in RFC 8187. */
const escaped = (name: string) => encodeURIComponent(name).replaceAll(/['()*]/gu, (sign) => `%${sign.charCodeAt(0).toString(16)}`)

/** Returns the page's bytes. The stream fails if the page goes before their end, so that the browser keeps no partial file. */
function streamFrom(port: MessagePort, pageGone: Promise<unknown>): ReadableStream<Uint8Array> {
  const say = (step: DownloadStep) => port.postMessage(step, [])
  let previous: Uint8Array = new Uint8Array()
  return new ReadableStream<Uint8Array>({
    start: (stream) => void pageGone.then(() => stream.error(new Error('the page has stopped the download'))),
    async pull(stream) {
      const answer = new Promise<MessageEvent<Uint8Array | null>>((resolve) => port.addEventListener('message', resolve, { once: true }))
      say('pull')
      const { data } = await answer
      freeReceived(previous) // without a queue, the browser asks for a chunk only when it has copied the one before
      if (data === null) {
        stream.close()
        return say('done')
      }
      previous = data
      stream.enqueue(data)
    },
    cancel: () => say('cancelled'),
  }, { highWaterMark: 0 })
}

/** Serves a download once, for as long as the page offers it. */
export async function offerDownload({ id, name }: DownloadOffer, port: MessagePort): Promise<void> {
  await navigator.locks.request(lockOf('worker', id), async () => {
    const pageGone = whenReleased(lockOf('page', id))
    const headers = { 'Content-Type': 'application/octet-stream', 'Content-Disposition': `attachment; filename*=utf-8''${escaped(name)}`, 'X-Content-Type-Options': 'nosniff' }
    offered.set(DOWNLOAD_PATH + id, new Response(streamFrom(port, pageGone), { headers }))
    port.start()
    port.postMessage('ready' satisfies DownloadStep, [])
    await pageGone
    offered.delete(DOWNLOAD_PATH + id)
  })
}

export function takeDownload(path: string): Response {
  const response = offered.get(path)
  offered.delete(path)
  return response ?? new Response(null, { status: NO_CONTENT })
}
