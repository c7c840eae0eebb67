/** Whether the browser members of a chat can be in its calls. */
import type { Chat } from '../api/types'
import { people } from '../state/people'

export const serversOf = (chat: Chat) => chat.members.flatMap(({ server }) => server ?? [])

/** Returns the server that relays the calls of browsers, preferably one whose port is open. */
export function callServerOf(chat: Chat) {
  const relaying = serversOf(chat).filter(({ call_port }) => call_port !== undefined)
  return relaying.find(({ call_port_closed }) => call_port_closed !== true) ?? relaying[0]
}

/** The others who have only browsers, if the chat lacks a server for their calls. */
export function leftOutOfCalls(chat: Chat) {
  if (callServerOf(chat) !== undefined) return []
  return people(chat, chat.me).filter(({ you, devices }) => !you && devices.every(({ browser }) => browser === true))
}
