import { urlOf } from './routes'
import type { ChatFile } from './types'

/** The path parameters of a message, or of the poll or app in it. The id has two parts: the author's device, and a number. */
export function messagePath(chat: string, message: string) {
  const [device = '', seq = ''] = message.split('/')
  return { chat, device, seq }
}

/** Returns where a file's bytes are. The node names the path of an imported file, relative to its chat. */
export function fileUrl(chat: string, file: ChatFile): string {
  if (file.path === undefined) return urlOf('get', '/chats/{chat}/files/{file}', { path: { chat, file: file.id } })
  return `${urlOf('get', '/chats/{chat}', { path: { chat } })}/${file.path}`
}
