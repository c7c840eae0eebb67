/** The transport to an installed node: HTTP requests and a WebSocket. */
import { urlOf } from './routes'
import { BASE, type LiveListener, type Transport, type UploadOptions, type UploadResponse } from './transport'
import type { BriefEvent } from './types'

function base64url(text: string): string {
  const bytes = new TextEncoder().encode(text)
  return btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '')
}

/** Posts bytes with XMLHttpRequest, because `fetch` does not report how much has been sent. */
function upload(url: string, body: Blob, { headers, onProgress, signal }: UploadOptions): Promise<UploadResponse> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest()
    request.open('POST', url)
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value)
    request.upload.addEventListener('progress', (event) => onProgress(event.total === 0 ? 0 : event.loaded / event.total))
    request.addEventListener('error', reject)
    request.addEventListener('abort', () => reject(signal?.reason as Error))
    request.addEventListener('load', () => resolve({ status: request.status, statusText: request.statusText, text: request.responseText }))
    signal?.addEventListener('abort', () => request.abort())
    request.send(body)
  })
}

function openSocket(token: string, query: string, listener: LiveListener): () => void {
  const url = new URL(BASE + urlOf('get', '/live', {}), location.href)
  url.protocol = url.protocol === 'https:' ? 'wss:' : 'ws:'
  url.search = query
  const socket = new WebSocket(url, ['demes.v1', `token.${base64url(token)}`])
  socket.addEventListener('open', () => listener.opened())
  socket.addEventListener('message', (frame) => listener.event(JSON.parse(String(frame.data)) as BriefEvent))
  socket.addEventListener('close', () => listener.closed())
  return () => socket.close()
}

/** Returns the transport to the node that serves this page. Only signing in works without a token. */
export function httpTransport(token?: string): Transport {
  const authorized = (headers: Record<string, string> = {}) => (token === undefined ? headers : { ...headers, Authorization: `Bearer ${token}` })
  return {
    fetch: (path, options) => fetch(BASE + path, { ...options, headers: authorized(options.headers), credentials: 'omit', cache: 'no-store' }),
    upload: (path, body, options) => upload(BASE + path, body, { ...options, headers: authorized(options.headers) }),
    openDownload: async () => null,
    live: (query, listener) => openSocket(token ?? '', query, listener),
  }
}
