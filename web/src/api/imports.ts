/** The routes of chats that were imported from other messengers. */
import type { components } from '../api.gen'
import type { Call } from './request'
import type { OnProgress } from './transport'

type Schemas = components['schemas']

export type Import = Schemas['Import']
export type PastPage = Schemas['PastPage']
/** Selects a page of imported messages by a message's id or a time. Without one, it is the last page. */
export type PastRange = { after?: string; before?: string; around?: string; since?: string; limit?: string }
export type DateOrder = Schemas['DateReading']['order']

/** What the user says about an export. */
export interface NewImport {
  /** Only say what it has. */
  dryRun?: boolean
  dates?: DateOrder | undefined
  /** The title of one chat, if the file has several. */
  from?: string | undefined
  /** Accounts, by name in the file. */
  members?: ReadonlyMap<string, string>
  share?: boolean
}

/** Sharing copies the whole import. */
const SLOW_MS = 600_000

const part = encodeURIComponent
const path = (chat: string, id?: string) => `/chats/${part(chat)}/imports${id === undefined ? '' : `/${part(id)}`}`

function queryOf(file: File, { dryRun = false, dates, from, members, share = false }: NewImport): URLSearchParams {
  const query = new URLSearchParams({ name: file.name, dry_run: String(dryRun), share: String(share) })
  if (dates !== undefined) query.set('dates', dates)
  if (from !== undefined) query.set('from', from)
  for (const [name, account] of members ?? []) if (account !== '') query.append('member', `${account}=${name}`)
  return query
}

export function importRoutes(send: <T>(path: string, call?: Call) => Promise<T>, post: <T>(path: string, body: Blob, onProgress: OnProgress, signal: AbortSignal) => Promise<T>) {
  return {
    add: (chat: string, file: File, how: NewImport, onProgress: OnProgress, signal: AbortSignal) => post<Import>(`${path(chat)}?${queryOf(file, how)}`, file, onProgress, signal),
    list: async (chat: string) => (await send<Schemas['ImportsOutput']>(path(chat))).imports,
    share: (chat: string, id: string) => send<Import>(`${path(chat, id)}/share`, { method: 'POST', timeoutMs: SLOW_MS }),
    remove: (chat: string, id: string, here: boolean) => send<void>(`${path(chat, id)}?here=${here}`, { method: 'DELETE' }),
    past: (chat: string, range: PastRange) => send<PastPage>(`/chats/${part(chat)}/past?${new URLSearchParams(range)}`),
  }
}
