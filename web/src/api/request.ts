/** One request to the node, and its errors. */
import { t } from '../words/words'
import { type AnyInput, expandRoute, type Input, type Method, type Result, type Route } from './routes'
import type { Transport } from './transport'
import type { Problem } from './types'

/** A request that takes longer counts as unanswered. */
const REQUEST_TIMEOUT_MS = 15_000
/** Shorter requests are finished even if the tab closes. Browsers allow that for 64 KiB in all. */
const KEEPALIVE_CHARACTERS = 20_000

/** An error answer (RFC 9457), or `unreachable` if there was no answer. */
export class ApiError extends Error {
  readonly problem: Problem
  constructor(problem: Problem) {
    super(problem.title)
    this.name = 'ApiError'
    this.problem = problem
  }
}

export const unreachable = (): Problem => ({
  code: 'unreachable',
  title: t('DeMes isn’t responding'),
  detail: t('Nothing is lost. If DeMes has stopped, open it again.'),
})

/** The node may still be working on the request. The code is the same, because it can be retried in the same way. */
const timedOut = (): Problem => ({
  code: 'unreachable',
  title: t('DeMes didn’t answer in time'),
  detail: t('It may have done what you asked. Check before you try again.'),
})

export function problemOf(error: unknown): Problem {
  if (error instanceof ApiError) return error.problem
  return { code: 'page', title: t('Something went wrong on this page'), detail: String(error) }
}

/** What a proxy answers when the node behind it is off. The node's own errors are JSON. */
const NO_NODE = new Set([502, 503, 504])

export function readProblem(response: { status: number; statusText: string }, text: string): Problem {
  const fallback: Problem = {
    code: `http_${response.status}`,
    title: response.statusText || t('DeMes answered with error {status}', { status: response.status }),
    detail: '',
    status: response.status,
  }
  try {
    const body = JSON.parse(text) as Partial<Problem>
    return { ...fallback, ...body, status: response.status }
  } catch {
    return NO_NODE.has(response.status) ? unreachable() : fallback
  }
}

interface SendOptions {
  timeoutMs?: number
  /** Ends the request, in place of a time limit. */
  signal?: AbortSignal
  /** Whether a request without a body is finished even if the tab closes. */
  keepalive?: boolean
}

/** The last argument of `send`. It can be left out if the route requires nothing. */
type Options<M extends Method, R extends Route<M>> =
  object extends Input<M, R> ? [options?: Input<M, R> & SendOptions] : [options: Input<M, R> & SendOptions]

/** `send`, bound to a transport. */
export type Send = <M extends Method, R extends Route<M>>(method: M, route: R, ...options: Options<M, R>) => Promise<Result<M, R>>

/** Calls a route and returns its JSON, or throws an ApiError. The body is sent as JSON, unless it is a Blob. */
export async function send<M extends Method, R extends Route<M>>(
  transport: Transport, method: M, route: R, ...options: Options<M, R>
): Promise<Result<M, R>> {
  const call: AnyInput & SendOptions = options[0] ?? {}
  const path = expandRoute(route, call)
  const headers: Record<string, string> = { Accept: 'application/json', ...call.header }
  if (call.body !== undefined) headers['Content-Type'] = call.body instanceof Blob ? 'application/octet-stream' : 'application/json'
  const body = call.body === undefined || call.body instanceof Blob ? call.body : JSON.stringify(call.body)
  let response: Response
  let text: string
  try {
    response = await transport.fetch(path, {
      method: method.toUpperCase(),
      headers,
      body,
      keepalive: call.keepalive ?? (typeof body === 'string' && body.length < KEEPALIVE_CHARACTERS),
      signal: call.signal ?? AbortSignal.timeout(call.timeoutMs ?? REQUEST_TIMEOUT_MS),
    })
    text = await response.text() // can time out too
  } catch (error) {
    throw new ApiError(error instanceof DOMException && error.name === 'TimeoutError' ? timedOut() : unreachable())
  }
  if (!response.ok) throw new ApiError(readProblem(response, text))
  return (text === '' ? undefined : JSON.parse(text)) as Result<M, R>
}

/** Returns the name that the node has chosen for a file. */
export function nameOf(response: Response): string {
  const header = response.headers.get('Content-Disposition') ?? ''
  const encoded = /filename\*=utf-8''(.+)/.exec(header)?.[1]
  return encoded === undefined ? /filename="?([^";]+)/.exec(header)?.[1] ?? 'chat.zip' : decodeURIComponent(encoded)
}
