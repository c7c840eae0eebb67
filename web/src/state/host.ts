import type { Chat } from '../api/types'
import { isGroup } from './partner'
import { isSamePerson, people } from './people'

export type HostChange = NonNullable<Chat['host_changes']>[number]

/** In a quiet chat, more lines between two messages would push the messages off the screen. */
const MAX_ADJACENT_LINES = 3

/** Whether a chat's host is shown outside its panel: in a group that has other people. */
export const showsHost = (chat: Chat) => chat.phase === 'live' && isGroup(chat) && people(chat, chat.me).length > 1

/** Whether the chat has a host that has long done nothing for this device. */
export function isHostStalled(chat: Chat): boolean {
  return chat.can_continue?.some((device) => device.device === chat.host?.device) === true
}

/** Returns the changes of host that get a line among the messages. */
export function listedHostChanges(chat: Chat): HostChange[] {
  if (!showsHost(chat)) return []
  const changesPerson = ({ host, previous }: HostChange) => previous === undefined || !isSamePerson(chat, host.device, previous.device)
  const changes = (chat.host_changes ?? []).filter((change) => changesPerson(change) && change.after_position >= (chat.cleared ?? 0))
  return changes.filter((change, at) => changes[at + MAX_ADJACENT_LINES]?.after_position !== change.after_position)
}
