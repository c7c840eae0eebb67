/** The page's side of the node that runs in a Web Worker. */
import { createWorker, loadNode, loadScript } from './load'
import { type Demand, type FromWorker, NodeError, type ResponsePart, type Site, type ToWorker } from './protocol'

export { preload } from './load'
export { NodeError, type Site }

export interface NodePort {
  /**
   * Answers a request for /api/v1/…, which needs no token. Like fetch, it rejects with a TypeError if no answer can come.
   * A caller that has the body passes it as `content`, and not in the request. Reading it from there would wait until the page
   * is drawn, and WebKit would load a whole file into memory.
   */
  fetch(request: Request, content?: string | Blob): Promise<Response>
  /** Subscribes to the live events, with the query of the live socket. The returned function unsubscribes, without onClose. */
  live(query: string, onEvent: (json: string) => void, onClose: () => void): () => void
  /** Makes the node check its files and its connections to relays at once. A worker that does not respond is stopped. */
  check(): void
  /** Makes the node check only its connections. A busy worker may take its time. */
  checkNetwork(): void
  /** Makes the node post what waits, because the page may end without notice. */
  hidden(): void
  /** Stops the node, and resolves when another worker can open its files. */
  stop(): Promise<void>
}

export interface StartOptions {
  site: Site
  /** Returns the chat in view, which starts before the others. */
  chatInView?(): string | null
  /** Called if the node stops by itself after it has started. */
  onStop(error: Error): void
}

/** After this, a node that does not stop is killed, which loses nothing that it has acknowledged. */
const STOP_TIMEOUT_MS = 8000
/** A worker that leaves a check unanswered for this many seconds of the page's own running time is killed. */
const CHECK_TIMEOUT_S = 8
const STATUSES_WITHOUT_BODY = new Set([204, 205, 304])

type Send = (message: ToWorker, transfer?: Transferable[]) => void

/** Downloads and starts the node. It waits while another worker has the files. It rejects with a NodeError. */
export async function startNode({ site, chatInView, onStop }: StartOptions): Promise<NodePort> {
  const [loaded, script] = await Promise.all([loadNode(site), loadScript(site)])
  const { worker, terminate } = createWorker(script)
  const send: Send = (message, transfer = []) => worker.postMessage(message, transfer)
  const life = new AbortController()
  const end = (error: NodeError) => {
    terminate()
    life.abort(error)
  }
  const ended = new Promise<void>((resolve) => life.signal.addEventListener('abort', () => resolve()))
  const ready = new Promise<void>((resolve) => {
    worker.addEventListener('message', ({ data }: MessageEvent<FromWorker>) => {
      if (data.kind === 'ready') resolve()
      else if (data.kind === 'failed') end(new NodeError(data.code, data.message))
      else end(new NodeError('internal', 'the node has stopped'))
    })
  })
  worker.addEventListener('error', (event) => end(new NodeError('internal', event.message || 'the worker did not start')))
  send({ kind: 'start', loaded, site, home: `${location.origin}/`, firstChat: chatInView?.() ?? null })
  await Promise.race([ready, ended])
  life.signal.throwIfAborted()
  if (document.hidden) send({ kind: 'hidden' })

  let stopping = false
  life.signal.addEventListener('abort', () => {
    if (!stopping) onStop(life.signal.reason as NodeError)
  })
  return {
    fetch: (request, content) => fetchFrom(send, life.signal, request, content),
    live: (query, onEvent, onClose) => subscribe(send, life.signal, query, onEvent, onClose),
    check() {
      if (!document.hidden) send({ kind: 'visible' })
      checkWorker(send, life.signal, () => end(new NodeError('internal', 'the worker does not respond')))
    },
    checkNetwork: () => send({ kind: 'network' }),
    hidden: () => send({ kind: 'hidden' }),
    async stop() {
      stopping = true
      send({ kind: 'stop' })
      const timer = setTimeout(() => end(new NodeError('internal', 'the node did not stop')), STOP_TIMEOUT_MS)
      await ended
      clearTimeout(timer)
    },
  }
}

/** Calls onTimeout unless the worker responds. It counts timer ticks, since a deadline would pass while both are suspended. */
function checkWorker(send: Send, life: AbortSignal, onTimeout: () => void): void {
  const { port1: port, port2 } = new MessageChannel()
  let secondsLeft = CHECK_TIMEOUT_S
  const finish = () => {
    clearInterval(ticker)
    port.close()
  }
  const ticker = setInterval(() => {
    secondsLeft--
    if (secondsLeft === 0 || life.aborted) finish()
    if (secondsLeft === 0) onTimeout()
  }, 1000)
  port.addEventListener('message', finish)
  port.start()
  send({ kind: 'check' }, [port2])
}

/** Sends a request to the worker. The response's body is a stream, so that a large file is never held whole. */
async function fetchFrom(send: Send, life: AbortSignal, request: Request, content?: string | Blob): Promise<Response> {
  const hasBody = request.method !== 'GET' && request.method !== 'HEAD'
  const given = content ?? (hasBody ? await request.blob() : '')
  const body = typeof given === 'string' ? new TextEncoder().encode(given) : given
  request.signal.throwIfAborted()
  if (life.aborted) throw new TypeError('the node has stopped')
  const { port1: port, port2 } = new MessageChannel()
  const demand = (what: Demand) => port.postMessage(what, [])
  const open = new AbortController() // removes the listeners
  const finish = () => {
    open.abort()
    port.close()
  }
  const cancel = () => {
    demand('cancel')
    finish()
  }
  return new Promise((resolve, reject) => {
    let chunks: ReadableStreamDefaultController<Uint8Array>
    const stream = new ReadableStream<Uint8Array>({ start: (controller) => { chunks = controller }, pull: () => demand('pull'), cancel })
    const fail = (error: unknown) => {
      cancel()
      chunks.error(error)
      reject(error as Error)
    }
    const handle = ({ data }: MessageEvent<ResponsePart>) => {
      if (data.kind === 'head') resolve(new Response(STATUSES_WITHOUT_BODY.has(data.status) ? null : stream, data))
      else if (data.kind === 'chunk') chunks.enqueue(data.bytes)
      else if (!data.complete) fail(new TypeError('the answer broke off'))
      else {
        finish()
        chunks.close()
      }
    }
    port.addEventListener('message', handle, { signal: open.signal })
    request.signal.addEventListener('abort', () => fail(request.signal.reason), { signal: open.signal })
    life.addEventListener('abort', () => fail(new TypeError('the node has stopped')), { signal: open.signal })
    port.start()
    const { pathname, search } = new URL(request.url)
    send({ kind: 'fetch', method: request.method, path: pathname + search, headers: [...request.headers], body }, [port2])
  })
}

function subscribe(send: Send, life: AbortSignal, query: string, onEvent: (json: string) => void, onClose: () => void): () => void {
  const { port1: port, port2 } = new MessageChannel()
  const open = new AbortController() // removes the listeners
  const unsubscribe = () => {
    open.abort()
    port.postMessage(null, [])
    port.close()
  }
  const close = () => {
    if (open.signal.aborted) return
    unsubscribe()
    onClose()
  }
  port.addEventListener('message', ({ data }: MessageEvent<string | null>) => (data === null ? close() : onEvent(data)), { signal: open.signal })
  life.addEventListener('abort', close, { signal: open.signal })
  port.start()
  if (life.aborted) queueMicrotask(close)
  else send({ kind: 'live', query: query.replace(/^\?/, '') }, [port2])
  return unsubscribe
}
