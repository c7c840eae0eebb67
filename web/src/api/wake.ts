/** The routes by which the browser app gets pushes. */
import type { Send } from './request'

export function wakeRoutes(send: Send) {
  return {
    get: () => send('get', '/wake'),
    subscribe: (endpoint: string, p256dh: string, auth: string) => send('put', '/wake', { body: { endpoint, p256dh, auth } }),
    unsubscribe: () => send('delete', '/wake'),
    test: () => send('post', '/wake/test'),
    setPreviews: (on: boolean, key?: string) => send('put', '/wake/previews', { body: { on, key } }),
    previewAuthors: async (chat: string) => (await send('get', '/chats/{chat}/preview-authors', { path: { chat } })).authors,
  }
}
