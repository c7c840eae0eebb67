/** The routes of this device's space for files. */
import type { Send } from './request'
import type { DropFiles } from './types'

export function storageRoutes(send: Send, slowTimeoutMs: number) {
  return {
    read: () => send('get', '/storage'),
    setLimit: (limit: number) => send('patch', '/storage', { body: { limit } }),
    drop: (body: DropFiles) => send('post', '/storage/drop', { body, timeoutMs: slowTimeoutMs }),
  }
}
