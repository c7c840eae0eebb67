/** How requests reach the node. Every call of the page goes through a Transport; http.ts has the one for an installed node. */
import type { BriefEvent } from './types'

/** The prefix of the API's paths. A Transport takes paths without it. */
export const BASE = '/api/v1'

/** How much of a file has been transferred, from 0 to 1. */
export type OnProgress = (part: number) => void

export type FetchOptions = Pick<RequestInit, 'method' | 'body' | 'signal' | 'keepalive'> & { headers?: Record<string, string> }

export interface UploadOptions {
  headers: Record<string, string>
  onProgress: OnProgress
  signal?: AbortSignal
}

export interface UploadResponse {
  status: number
  statusText: string
  text: string
}

export interface LiveListener<Event = BriefEvent> {
  opened(): void
  event(event: Event): void
  closed(): void
}

/** A file that the browser saves while it is written. The methods reject if the browser or the user has stopped that. */
export interface Download {
  /** Takes the bytes' whole buffer over, and resolves when the browser wants more. */
  write(bytes: Uint8Array<ArrayBuffer>): Promise<void>
  finish(): Promise<void>
  /** Must follow in any case. A download that is not finished then fails. */
  close(): void
}

export interface Transport {
  /** Sends a request. It rejects if there is no response, with the signal's reason if that aborts it. */
  fetch(path: string, options: FetchOptions): Promise<Response>
  /** Posts bytes and reports the progress. It rejects like `fetch`. */
  upload(path: string, body: Blob, options: UploadOptions): Promise<UploadResponse>
  /** Begins a download, or resolves with null if the browser takes only whole files. */
  openDownload(name: string, signal: AbortSignal): Promise<Download | null>
  /** Subscribes to live events, and returns a function that unsubscribes. `closed` follows in any case. */
  live(query: string, listener: LiveListener): () => void
}
