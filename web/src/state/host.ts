import type { Chat } from '../api/types'
import { isGroup } from './partner'
import { people } from './people'

/** Whether a chat's host is shown outside its panel: in a group that has other people. */
export const showsHost = (chat: Chat) => chat.phase === 'live' && isGroup(chat) && people(chat, chat.me).length > 1
