import type { Chat } from '../api/types'
import { isGroup } from './partner'
import { isSamePerson, people, readers } from './people'

export type HostChange = NonNullable<Chat['host_changes']>[number]

/** Whether a chat has a server for browsers, and at least half of its people use one. Its page then speaks of no machinery. */
export function isPhoneChat(chat: Pick<Chat, 'members'>): boolean {
  const members = readers(chat)
  const onPhones = new Set(members.filter(({ linkable }) => linkable === true).map(({ account }) => account))
  return onPhones.size > 0 && 2 * onPhones.size >= new Set(members.map(({ account }) => account)).size
}

/** Whether a chat's host is shown outside its panel: in a group that has other people, mostly on computers. */
export const showsHost = (chat: Chat) => chat.phase === 'live' && isGroup(chat) && people(chat, chat.me).length > 1 && !isPhoneChat(chat)

/** Whether the chat has a host that has long done nothing for this device. */
export function isHostStalled(chat: Chat): boolean {
  return chat.can_continue?.some((device) => device.device === chat.host?.device) === true
}

/** Returns the election at the chat's start, and the one that has replaced an interim host. Only these get a line among the messages. */
export function listedHostChanges(chat: Chat): HostChange[] {
  const [first, second] = chat.host_changes ?? []
  if (!showsHost(chat) || first?.cause !== 'started' || first.after_position < (chat.cleared ?? 0)) return []
  const endsInterim = first.merit === 'interim' && second?.cause === 'outranked'
  return endsInterim && second.time_hidden !== true ? [first, second] : [first]
}

/** Returns the change that has made another person the present host, unless it has a line. */
export function latestTakeover(chat: Chat): HostChange | undefined {
  const last = chat.host_changes?.at(-1)
  if (last === undefined || last.host.device !== chat.host?.device) return undefined
  const keepsPerson = last.previous !== undefined && isSamePerson(chat, last.host.device, last.previous.device)
  return !showsHost(chat) || keepsPerson || listedHostChanges(chat).includes(last) ? undefined : last
}
