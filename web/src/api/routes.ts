/**
 * Derives the parameters, body and result of each route from the generated `paths`, with the type helpers of openapi-fetch.
 * Its client does not fit: it hands a finished Request to `fetch`, whose body is a stream or, in some browsers, hidden. An upload
 * with progress needs the Blob for XMLHttpRequest, and keepalive depends on the body's length.
 */
import type { FilterKeys, HttpMethod, OkStatus, PathsWithMethod, ResponseObjectMap } from 'openapi-typescript-helpers'
import type { paths } from '../api.gen'

export type Method = HttpMethod
/** The path templates that accept a method. */
export type Route<M extends Method> = PathsWithMethod<paths, M>

type Operation<M extends Method, R extends Route<M>> = FilterKeys<FilterKeys<paths, R>, M>
type Json<T> = { content: { 'application/json': T } }
type Bytes = { content: { 'application/octet-stream': unknown } }

/** A POST that takes no body accepts `{}`. */
type BodyOf<Op, M> =
  Op extends { requestBody?: never } ? { body?: M extends 'post' ? Record<string, never> : never }
  : Op extends { requestBody: Bytes } ? { body: Blob }
  : Op extends { requestBody: Json<infer T> } ? { body: T }
  : Op extends { requestBody?: Json<infer T> } ? { body?: T }
  : never

type JsonOf<Response> = Response extends Json<infer T> ? T : Response extends { content?: never } ? void : unknown

/** A route's `path`, `query` and `header` parameters. */
type Params<M extends Method, R extends Route<M>> = FilterKeys<Operation<M, R>, 'parameters'>
export type Query<M extends Method, R extends Route<M>> = NonNullable<FilterKeys<Params<M, R>, 'query'>>
/** A route's parameters and body. */
export type Input<M extends Method, R extends Route<M>> = Params<M, R> & BodyOf<Operation<M, R>, M> & AnyInput
/** The JSON of a route's successful response. */
export type Result<M extends Method, R extends Route<M>> = JsonOf<FilterKeys<ResponseObjectMap<Operation<M, R>>, OkStatus>>

/** What every Input has. It names no keys, so that a misspelt one stays an error. */
export interface AnyInput {
  path?: object
  query?: object
  header?: object
  body?: unknown
}

/** Encodes a query without its undefined values. An array repeats its name, so the route must declare it with `explode`. */
export function encodeQuery(query: object): string {
  const encoded = new URLSearchParams()
  for (const [name, values] of Object.entries(query)) {
    if (values === undefined) continue
    for (const value of [values].flat()) encoded.append(name, String(value))
  }
  return encoded.toString()
}

/** Fills in a path template and appends the query. Its callers have checked the types. */
export function expandRoute(route: string, { path = {}, query }: AnyInput): string {
  const values = new Map<string, unknown>(Object.entries(path))
  const url = route.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(String(values.get(name))))
  return query === undefined ? url : `${url}?${encodeQuery(query)}`
}

/** Returns a route's URL below BASE, for a request whose response is not JSON. */
export function urlOf<M extends Method, R extends Route<M>>(_method: M, route: R, params: Params<M, R> & AnyInput): string {
  return expandRoute(route, params)
}
