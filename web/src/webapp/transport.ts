/** The transport to the node in this browser's Web Worker. */
import { BASE, type FetchOptions, type Transport } from '../api/transport'
import type { BriefEvent } from '../api/types'
import type { NodePort } from './node/bridge'

/**
 * Returns a signal that aborts with another one, except for its timeout. No request can get lost on the way to a worker, and the
 * port reports a node that has stopped. A late response only means a slow device.
 */
function withoutTimeout(signal: AbortSignal): AbortSignal {
  const controller = new AbortController()
  const forward = () => {
    const isTimeout = signal.reason instanceof DOMException && signal.reason.name === 'TimeoutError'
    if (!isTimeout) controller.abort(signal.reason)
  }
  if (signal.aborted) forward()
  else signal.addEventListener('abort', forward, { once: true })
  return controller.signal
}

function fetchFrom(port: NodePort, path: string, { method, headers, body, signal }: FetchOptions): Promise<Response> {
  const content = typeof body === 'string' || body instanceof Blob ? body : undefined
  const options = { method, headers, body: content === undefined ? body : undefined, signal: signal && withoutTimeout(signal) }
  return port.fetch(new Request(new URL(BASE + path, location.href), options), content)
}

export function portTransport(port: NodePort): Transport {
  return {
    fetch: (path, options) => fetchFrom(port, path, options),

    async upload(path, body, { headers, onProgress, signal }) {
      const response = await fetchFrom(port, path, { method: 'POST', headers, body, signal })
      onProgress(1)
      return { status: response.status, statusText: response.statusText, text: await response.text() }
    },

    openDownload: async (name, signal) => (await import('./streamedDownload')).openDownload(name, signal),

    live(query, listener) {
      let state: 'connecting' | 'open' | 'closed' = 'connecting'
      const close = () => {
        if (state === 'closed') return
        state = 'closed'
        queueMicrotask(() => listener.closed())
      }
      const handleEvent = (json: string) => {
        if (state === 'closed') return
        // The node's first event is a greeting, which proves that the subscription has begun.
        const isFirst = state === 'connecting'
        state = 'open'
        if (isFirst) listener.opened()
        listener.event(JSON.parse(json) as BriefEvent)
      }
      const unsubscribe = port.live(query, handleEvent, close)
      return () => {
        unsubscribe()
        close()
      }
    },
  }
}
