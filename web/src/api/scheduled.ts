/** The routes of messages that wait for their time. */
import type { Send } from './request'
import type { Message } from './types'

export function scheduledRoutes(send: Send) {
  return {
    list: async (chat: string) => (await send('get', '/chats/{chat}/scheduled', { path: { chat } })).messages,
    /** The node schedules one message for each key, so asking again is safe. */
    add: (chat: string, key: string, body: { text: string; send_at: string; reply_to?: string | undefined }) =>
      send('post', '/chats/{chat}/messages', { path: { chat }, header: { 'Idempotency-Key': key }, body }),
    change: ({ chat, id }: Message, body: { text?: string; send_at?: string | undefined }) =>
      send('patch', '/chats/{chat}/scheduled/{id}', { path: { chat, id }, body }),
    /** The time is left to the node, whose clock may differ from the browser's. */
    sendNow: ({ chat, id }: Message) => send('patch', '/chats/{chat}/scheduled/{id}', { path: { chat, id }, body: { send_at: 'now' } }),
    cancel: ({ chat, id }: Message) => send('delete', '/chats/{chat}/scheduled/{id}', { path: { chat, id } }),
  }
}
