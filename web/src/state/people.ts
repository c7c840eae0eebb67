/** Groups the devices of a chat by person. The API lists devices; the page shows people. */
import type { Chat, Member, Message, Named } from '../api/types'

export interface Person {
  account: string
  /** The device whose name and role are shown: this one, else one that is online. */
  primary: Member
  devices: Member[]
  you: boolean
  online: boolean
  /** Online, but only on devices that sleep: messages arrive, and probably nobody looks. */
  asleep: boolean
  /** When any of the devices was last online; null while one is online, or if unknown. */
  lastSeen: string | null
  /** The highest position that any of the devices has received. */
  held: number
}

/** Returns the account of a device, or the device itself if it has left the chat. */
export function accountOf(chat: Chat, device: string): string {
  return chat.members.find((member) => member.device === device)?.account ?? device
}

export function isSamePerson(chat: Chat, a: string, b: string): boolean {
  return a === b || accountOf(chat, a) === accountOf(chat, b)
}

/** Whether the user's own removal from a chat waits. */
export function isBeingRemoved(chat: Chat): boolean {
  return chat.removing?.some(({ account }) => account === accountOf(chat, chat.me)) === true
}

/** Returns the account of a message's author. The node knows it also if the device is gone. */
export function authorOf(chat: Chat, { author }: Pick<Message, 'author'>): string {
  return author.account ?? accountOf(chat, author.device)
}

/** Whether the user wrote a message, on any device. */
export function isOwn(chat: Chat, me: string, message: Pick<Message, 'author' | 'mine'>): boolean {
  return message.mine === true || authorOf(chat, message) === accountOf(chat, me)
}

/** Returns the devices that can read the chat. The API lists the keepers, too. */
export function readers(chat: Pick<Chat, 'members'>): Member[] {
  return chat.members.filter((member) => !member.keeper)
}

/** The people who share a chat with the user, by name, without those who are in a certain chat or invited to it. */
export function knownPeople(rooms: Record<string, { chat: Chat }>, outside?: Chat): Named[] {
  const known = new Map<string, Named>()
  for (const { chat } of Object.values(rooms)) {
    if (chat.phase === 'left' || chat.phase === 'removed') continue
    const own = accountOf(chat, chat.me)
    for (const { account, name, blocked } of readers(chat)) if (account !== own && blocked !== true) known.set(account, { account, name })
  }
  for (const { account } of [...(outside?.members ?? []), ...(outside?.invited ?? [])]) known.delete(account)
  return [...known.values()].sort((a, b) => a.name.localeCompare(b.name))
}

export function people(chat: Pick<Chat, 'members'>, me: string): Person[] {
  const byAccount = new Map<string, Member[]>()
  for (const member of readers(chat)) byAccount.set(member.account, [...(byAccount.get(member.account) ?? []), member])
  return [...byAccount].flatMap(([account, devices]): Person[] => {
    const primary = devices.find((member) => member.device === me) ?? devices.find((member) => member.online) ?? devices[0]
    if (primary === undefined) return []
    const online = devices.some((member) => member.online)
    return [{
      account, primary, devices, online,
      asleep: online && devices.every((member) => !member.online || (member.asleep === true && member.device !== me)),
      you: primary.device === me,
      lastSeen: online ? null : (devices.flatMap((member) => member.last_seen ?? []).sort().at(-1) ?? null),
      held: Math.max(...devices.flatMap((member) => [member.held, member.read])),
    }]
  })
}
