import type { Chat, Server } from '../api/types'

/** Returns the chat's servers whose space or certificate runs out. */
export function serversWithWarnings(chat: Chat): Server[] {
  return chat.members.flatMap((member) => member.server ?? []).filter(({ dropped, room, certificate_ends: ends }) => dropped !== true && (room !== undefined || ends !== undefined))
}

/** Returns the chat's servers whose operator has dropped it. */
export function serversThatDropped(chat: Chat): Server[] {
  return chat.members.flatMap((member) => member.server ?? []).filter((server) => server.dropped === true)
}
