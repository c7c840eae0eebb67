import { afterEach, expect, it, vi } from 'vitest'
import { keepScreenOn } from '../ui/screenLock'
import type { NodePort } from '../webapp/node/bridge'
import { portTransport } from '../webapp/transport'
import { fetchBackup, sendBackup } from './backupFile'
import { IN_MEMORY } from './blobParts'
import { fetchExport } from './exportFile'
import { STREAMED_FROM } from './madeFile'
import type { Download, Transport } from './transport'

afterEach(() => vi.unstubAllGlobals())

const { signal } = new AbortController()
const MEGABYTE = 1024 ** 2
const transportTo = (fetch: NodePort['fetch']) => portTransport({ fetch } as NodePort)

it('hands a file to the worker as it is, outside the request', async () => {
  const file = new File(['backup'], 'ana.demes')
  const fetch = vi.fn<NodePort['fetch']>(async () => new Response(null, { status: 204 }))
  await sendBackup(transportTo(fetch), file, 'secret', () => undefined)
  const [request, content] = fetch.mock.calls[0] ?? []
  expect(content).toBe(file)
  expect(request?.body).toBeNull()
})

const DOWNLOADS = {
  backup: (transport: Transport) => fetchBackup(transport, { passphrase: 'secret' }, signal),
  'saved chat': (transport: Transport) => fetchExport(transport, 'c1', () => undefined, signal),
}

it.each(Object.entries(DOWNLOADS))('moves a %s out of the page while it comes', async (_, download) => {
  const size = 3 * IN_MEMORY
  let [sent, moved, mostHeld] = [0, 0, 0]
  vi.stubGlobal('Blob', class extends Blob {
    constructor(parts: BlobPart[], options?: BlobPropertyBag) {
      super(parts, options)
      if (parts[0] instanceof Uint8Array) moved += this.size
    }
  })
  const pull = (body: ReadableStreamDefaultController<Uint8Array>) => {
    mostHeld = Math.max(mostHeld, sent - moved)
    if (sent === size) return body.close()
    sent += MEGABYTE
    body.enqueue(new Uint8Array(MEGABYTE))
  }
  const { content } = await download(transportTo(async () => new Response(new ReadableStream({ pull }))))
  expect(content?.size).toBe(size)
  expect(mostHeld).toBeLessThan(2 * IN_MEMORY)
})

it.each(Object.entries(DOWNLOADS))('refuses a %s that breaks off', async (_, download) => {
  const body = new ReadableStream({ pull: (controller) => controller.error(new TypeError('the answer broke off')) })
  await expect(download(transportTo(async () => new Response(body)))).rejects.toMatchObject({ problem: { code: 'unreachable' } })
})

/** Returns a transport whose answer has so many megabytes, each filled with its number, and then ends or breaks off. */
function streaming(megabytes: number, download: Download | null, breaksOff = false): Transport {
  let sent = 0
  const pull = (body: ReadableStreamDefaultController<Uint8Array>) => {
    if (sent < megabytes) body.enqueue(new Uint8Array(MEGABYTE).fill(sent++))
    else if (breaksOff) body.error(new TypeError('the answer broke off'))
    else body.close()
  }
  return { ...transportTo(async () => new Response(new ReadableStream({ pull }))), openDownload: async () => download }
}

const LARGE_MB = STREAMED_FROM / MEGABYTE + 3
const newDownload = () => ({ write: vi.fn<Download['write']>(async () => undefined), finish: vi.fn(async () => undefined), close: vi.fn() })

it.each(Object.entries(DOWNLOADS))('streams a large %s in order', async (_, save) => {
  const download = newDownload()
  expect((await save(streaming(LARGE_MB, download))).content).toBeNull()
  expect(download.write.mock.calls.map(([bytes]) => bytes[MEGABYTE - 1])).toEqual(Array.from({ length: LARGE_MB }, (_each, at) => at))
  expect(download.finish).toHaveBeenCalledOnce()
})

it('collects a large backup if the browser takes no stream', async () => {
  expect((await DOWNLOADS.backup(streaming(LARGE_MB, null))).content?.size).toBe(LARGE_MB * MEGABYTE)
})

it('does not finish the download of a backup that breaks off', async () => {
  const download = newDownload()
  await expect(DOWNLOADS.backup(streaming(LARGE_MB, download, true))).rejects.toMatchObject({ problem: { code: 'unreachable' } })
  expect(download.finish).not.toHaveBeenCalled()
  expect(download.close).toHaveBeenCalledOnce()
})

it('keeps the screen on during an upload, with the lock that a call holds too', async () => {
  let locks = 0
  const request = async () => {
    locks++
    return { release: () => locks-- }
  }
  vi.stubGlobal('navigator', { wakeLock: { request } })
  let fail: ((error: Error) => void) | undefined
  const upload = sendBackup(transportTo(() => new Promise((_, reject) => { fail = reject })), new File([], 'ana.demes'), 'secret', () => undefined)
  expect(locks).toBe(1)
  const endCall = keepScreenOn()
  fail?.(new TypeError('the node has stopped'))
  await expect(upload).rejects.toThrow(/./u)
  expect(locks).toBe(1)
  endCall()
  await vi.waitFor(() => expect(locks).toBe(0))
})
