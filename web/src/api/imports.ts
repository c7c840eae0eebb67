/** The routes of chats that were imported from other messengers. */
import type { components } from '../api.gen'
import type { Send } from './request'
import type { Query } from './routes'
import type { Post } from './transfer'
import type { OnProgress } from './transport'

type Schemas = components['schemas']

export type Import = Schemas['Import']
export type ImportProgress = Schemas['ImportProgress']
export type PausedImport = Schemas['PausedImport']
export type PastPage = Schemas['PastPage']
/** Selects a page of imported messages by a message's id or a time. Without one, it is the last page. */
export type PastRange = Query<'get', '/chats/{chat}/past'>
export type DateOrder = Schemas['DateReading']['order']

/** A file to import. A packed folder says how many of its bytes the node will not store. */
export type Export = File & { oversized?: number }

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

function queryOf(file: Export, { dryRun = false, dates, from, members, share = false }: NewImport): Query<'post', '/chats/{chat}/imports'> {
  const matched = [...(members ?? [])].filter(([, account]) => account !== '')
  const member = matched.map(([name, account]) => `${account}=${name}`)
  return { name: file.name, oversized: file.oversized, dry_run: dryRun, resumable: true, share, dates, from, member }
}

export function importRoutes(send: Send, post: Post) {
  return {
    add: (chat: string, file: Export, how: NewImport, onProgress: OnProgress, signal: AbortSignal) =>
      post('/chats/{chat}/imports', { path: { chat }, query: queryOf(file, how), body: file, onProgress, signal }),
    status: () => send('get', '/imports', {}),
    discardPaused: () => send('delete', '/imports/paused', {}),
    list: async (chat: string) => (await send('get', '/chats/{chat}/imports', { path: { chat } })).imports,
    share: (chat: string, id: string, signal?: AbortSignal) =>
      send('post', '/chats/{chat}/imports/{id}/share', { path: { chat, id }, timeoutMs: SLOW_MS, signal }),
    remove: (chat: string, id: string, here: boolean) =>
      send('delete', '/chats/{chat}/imports/{id}', { path: { chat, id }, query: { here } }),
    past: (chat: string, range: PastRange) => send('get', '/chats/{chat}/past', { path: { chat }, query: range }),
  }
}
