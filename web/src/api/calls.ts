/** The routes of voice and video calls. */
import type { components } from '../api.gen'
import type { Send } from './request'

type Schemas = components['schemas']

/** The call of a chat. Without people, there is none. */
export type CallView = Schemas['Call']
export type Caller = Schemas['Caller']
export type CallAnswer = Schemas['CallAnswer']
export type CallSignal = Schemas['CallSignal']
export type CallOffer = Schemas['JoinCallInputBody']
export type CallChange = Schemas['ChangeCallInputBody']
export type CallPicture = NonNullable<CallChange['picture']>

export function callRoutes(send: Send) {
  return {
    list: async () => (await send('get', '/calls')).calls ?? [],
    get: (chat: string) => send('get', '/chats/{chat}/call', { path: { chat } }),
    join: (chat: string, body: CallOffer) => send('post', '/chats/{chat}/call', { path: { chat }, body }),
    feed: (chat: string, session: string, offer: string) =>
      send('post', '/chats/{chat}/call/feeds', { path: { chat }, body: { session, offer } }),
    relays: async (chat: string) => (await send('get', '/chats/{chat}/call/relays', { path: { chat } })).relays,
    signal: (chat: string, own: string, session: string, body: CallSignal) =>
      send('put', '/chats/{chat}/call/signals/{session}', { path: { chat, session }, query: { own }, body }),
    signalOf: (chat: string, session: string) => send('get', '/chats/{chat}/call/signals/{session}', { path: { chat, session } }),
    change: (chat: string, body: CallChange) => send('patch', '/chats/{chat}/call', { path: { chat }, body }),
    leave: (chat: string, session: string) => send('delete', '/chats/{chat}/call', { path: { chat }, query: { session }, keepalive: true }),
    decline: (chat: string) => send('post', '/chats/{chat}/call/decline', { path: { chat } }),
  }
}
