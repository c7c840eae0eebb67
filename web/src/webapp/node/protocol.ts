/** What the page, the node's worker and the Go program exchange. */

/** The content of the meta tag demes-webapp, which the site builder writes. */
export interface Site {
  /** The files of the node: its code, its initial memory, and SQLite. */
  module: string
  memory: string
  sqlite: string
  /** The size of those three without compression. */
  bytes: number
  /** The file of Go's wasm_exec.js. */
  loader: string
  version: string
  /** Only in trials and tests: they replace the suggested relays. */
  relays?: string[]
}

/**
 * Why the node did not start, or has stopped. The code is that of the node's problem, such as storage-full,
 * profile-newer or profile-damaged. Or it is download (the site did not deliver), unsupported (the browser refuses the
 * module or the storage), files-closed (the browser has closed the open files) or internal. The message is for a log.
 */
export class NodeError extends Error {
  readonly code: string

  constructor(code: string, message: string) {
    super(message)
    this.code = code
  }
}

/** The files of Site, as the worker takes them. */
export interface Loaded {
  module: WebAssembly.Module
  memory: Blob
  sqlite: WebAssembly.Module
}

export type HeaderList = [string, string][]

/** From the page to the worker. A fetch, live or check message comes with a port for its answers. */
export type ToWorker =
  | { kind: 'start'; loaded: Loaded; site: Site; home: string; firstChat: string | null }
  | { kind: 'fetch'; method: string; path: string; headers: HeaderList; body: Blob | Uint8Array }
  | { kind: 'live'; query: string }
  | { kind: 'check' }
  | { kind: 'network' }
  | { kind: 'hidden' }
  | { kind: 'visible' }
  | { kind: 'stop' }

export type FromWorker = { kind: 'ready' } | { kind: 'stopped' } | { kind: 'failed'; code: string; message: string }

/** On the port of a fetch, to the page. */
export type ResponsePart =
  | { kind: 'head'; status: number; headers: HeaderList }
  | { kind: 'chunk'; bytes: Uint8Array<ArrayBuffer> }
  | { kind: 'end'; complete: boolean }

/** On the port of a fetch, to the worker: the page has room for another chunk, or wants no more. */
export type Demand = 'pull' | 'cancel'

/** Go adds the method while it serves the object. */
interface Cancellable {
  cancel?: () => void
}

/** One request, as internal/webapp/call_js.go sees it. */
export interface Call extends Cancellable {
  method: string
  path: string
  headers: HeaderList
  /** Of the request's body. */
  size: number
  /** Returns a range of that body, which is valid until the next call. */
  read(offset: number, length: number): Promise<Uint8Array>
  head(status: number, headers: HeaderList): void
  /** Resolves when the page has room for more. */
  write(bytes: Uint8Array<ArrayBuffer>): Promise<void>
  end(complete: boolean): void
}

/** A subscription to live events. */
export interface Listener extends Cancellable {
  query: string
  emit(json: string): void
  end(): void
}

/** What the Go program offers once it runs. */
export interface GoNode {
  fetch(call: Call): void
  live(listener: Listener): void
  networkChanged(): void
  setHidden(isHidden: boolean): void
  flushMail(): void
  stop(): void
}

/** What the Go program finds as the global demesHost. */
export interface Host {
  /** webapp.Config, as JSON. */
  config: string
  ready(node: GoNode): void
  fail(code: string, message: string): void
}
