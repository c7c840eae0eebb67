/** Sends and reads files, with progress. */
import type { Prepared } from '../files/prepare'
import { keepScreenOn } from '../ui/screenLock'
import { BlobParts } from './blobParts'
import { ApiError, readProblem, unreachable } from './request'
import { expandRoute, type Input, type Result, type Route } from './routes'
import type { OnProgress, Transport, UploadOptions } from './transport'
import type { ChatFile } from './types'

type PostOptions<R extends Route<'post'>> = Input<'post', R> & { body: Blob } & Omit<UploadOptions, 'headers'>

/** `post`, bound to a transport. */
export type Post = <R extends Route<'post'>>(route: R, options: PostOptions<R>) => Promise<Result<'post', R>>

/** Sends a file to the node, for a message. */
export function upload(transport: Transport, file: Prepared, onProgress: OnProgress, signal: AbortSignal): Promise<ChatFile> {
  const { name, type, width, height, duration_ms, voice, waveform } = file
  // The preview is in the body, because proxies refuse long headers.
  const preview = Uint8Array.from(atob(file.preview ?? ''), (letter) => letter.charCodeAt(0))
  return post(transport, '/uploads', {
    query: {
      name, type,
      remove_place: file.original !== true,
      width, height, duration_ms, voice, waveform,
      preview_size: preview.length > 0 ? preview.length : undefined,
    },
    body: new Blob([preview, file.content]),
    onProgress,
    signal,
  })
}

/** Posts bytes, and returns the response's JSON, if it has any. The screen stays on meanwhile. */
export async function post<R extends Route<'post'>>(transport: Transport, route: R, options: PostOptions<R>): Promise<Result<'post', R>> {
  const { header, body, onProgress, signal } = options
  const headers = { ...header, 'Content-Type': 'application/octet-stream' }
  const releaseScreen = keepScreenOn()
  const response = await transport.upload(expandRoute(route, options), body, { headers, onProgress, signal })
    .catch((error: unknown) => Promise.reject(signal?.aborted === true ? error : new ApiError(unreachable())))
    .finally(releaseScreen)
  if (response.status >= 300) throw new ApiError(readProblem(response, response.text))
  return (response.text === '' ? undefined : JSON.parse(response.text)) as Result<'post', R>
}

const PARTIAL_CONTENT = 206

/** Requests a file from an offset on. */
async function requestFrom(transport: Transport, path: string, offset: number, signal: AbortSignal) {
  const headers = offset > 0 ? { Range: `bytes=${offset}-` } : undefined
  const response = await transport.fetch(path, { headers, signal })
    .catch((error: unknown) => Promise.reject(signal.aborted ? error : new ApiError(unreachable())))
  if (!response.ok || response.body === null) throw new ApiError(readProblem(response, await response.text()))
  if (offset > 0 && response.status !== PARTIAL_CONTENT) throw new ApiError(unreachable())
  return { offset, reader: response.body.getReader(), type: response.headers.get('Content-Type') ?? '' }
}

/**
 * Reads a file. Its media type is the one that the node allows. An answer cannot say why it breaks off,
 * so the rest is requested: it either comes, or the node's refusal has the reason.
 */
export async function download(transport: Transport, path: string, size: number, onProgress: OnProgress, signal: AbortSignal): Promise<Blob> {
  let answer = await requestFrom(transport, path, 0, signal)
  const parts = new BlobParts()
  const resume = async (error: unknown) => {
    if (signal.aborted) throw error
    if (parts.size === answer.offset) throw new ApiError(unreachable())
    answer = await requestFrom(transport, path, parts.size, signal)
    return { done: false, value: undefined }
  }
  for (;;) {
    // The parts come one after the other.
    // oxlint-disable-next-line no-await-in-loop
    const { done, value } = await answer.reader.read().catch(resume)
    if (value !== undefined) {
      parts.add(value)
      onProgress(size === 0 ? 1 : parts.size / size)
    }
    if (done) return parts.finish(answer.type)
  }
}
