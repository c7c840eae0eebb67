/** What cannot go on in a chat while some of its members are offline, in words. */
import type { Chat, Device, Member } from '../api/types'
import { t } from '../words/words'
import { awaitsPosition } from './messages'
import type { Room } from './state'

/** A device is offline, or cannot connect because its version of DeMes is older or newer than this one. */
export type Absence = 'offline' | 'older' | 'newer'

export interface Waiting {
  /** Who is offline: people by name, or the missing devices of people who are here. */
  away: string[]
  /** Why each of them is missing, in the same order. */
  why: Absence[]
  /** What waits for them: "3 messages will be delivered when they’re back." */
  words: string
  /** The devices that the chat can continue without; empty until it is worth asking. */
  without: Device[]
}

/** The members without whom new messages cannot be put in order. */
function missing(chat: Chat): Member[] {
  const named = new Set(chat.can_continue?.map((device) => device.device))
  return chat.members.filter((member) => (named.size > 0 ? named.has(member.device) : member.council && !member.online))
}

/** Names a missing device: by its owner, unless the owner is here with another one. */
function nameOf(chat: Chat, names: ReadonlyMap<string, string>, me: string, member: Member): { name: string; isDevice: boolean } {
  const others = chat.members.filter((other) => other.account === member.account && other.device !== member.device)
  if (others.some((other) => other.device === me)) return { name: t('your other device'), isDevice: true }
  const name = names.get(member.device) ?? ''
  return others.some((other) => other.online) ? { name: t('{name}’s other device', { name }), isDevice: true } : { name, isDevice: false }
}

/** A sentence for each kind of thing that waits. */
function sentences(room: Room, when: string): string[] {
  const messages =
    room.messages.filter((message) => awaitsPosition(message) && message.deleted !== true).length +
    room.outbox.filter((item) => item.echo === undefined && item.problem === undefined).length
  const knocks = room.chat.knocks?.length ?? 0
  return [
    ...(messages > 0 ? [t('{n} messages will be delivered {when}.', { n: messages, when })] : []),
    ...(room.invited ? [t('Your invite link will work {when}.', { when })] : []),
    ...(knocks > 0 ? [t('{n} people can join {when}.', { n: knocks, when })] : []),
  ]
}

/** How many of the missing devices have to come back: a majority of the council decides. */
function needed(chat: Chat, missingDevices: number): number {
  const council = chat.members.filter((member) => member.council).length
  return Math.floor(council / 2) + 1 - (council - missingDevices)
}

/** What waits in a room and for whom; null if nothing does. Friends who are offline are no news of their own. */
export function waitingIn(room: Room, names: ReadonlyMap<string, string>, me: string): Waiting | null {
  const { chat } = room
  if (chat.phase !== 'live' || chat.mode !== 'provisional' || chat.problem?.code === 'stale-copy' || chat.problem?.code === 'needs-update') return null
  const devices = missing(chat)
  const named = devices.map((member) => nameOf(chat, names, me, member))
  const away = [...new Set(named.map(({ name }) => name))]
  const oneIsEnough = away.length > 1 && needed(chat, devices.length) === 1
  const when = oneIsEnough ? t('when one of them is back') : away.length === 1 && named[0]?.isDevice === true ? t('when it’s back') : t('when they’re back')
  const words = sentences(room, when)
  if (devices.length === 0 || words.length === 0) return null
  const why = away.map((name): Absence => {
    const apart = devices.find((member, at) => named[at]?.name === name && member.incompatible === true)
    return apart === undefined ? 'offline' : apart.release === 'newer' ? 'newer' : 'older'
  })
  return { away, why, words: words.join(' '), without: chat.can_continue ?? [] }
}
