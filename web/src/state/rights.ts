/** What the user is allowed to do. The nodes of all members enforce the same rules. */
import type { Chat, Member, Message } from '../api/types'
import { carriesImport } from '../imports/kinds'
import { isOwn, isSamePerson } from './people'

export interface Rights {
  reply: boolean
  react: boolean
  edit: boolean
  remove: boolean
  /** Whether a message that has failed can be sent again. */
  resend: boolean
}

const NONE: Rights = { reply: false, react: false, edit: false, remove: false, resend: false }

function memberOf(chat: Chat, device: string): Member | undefined {
  return chat.members.find((member) => member.device === device)
}

/** Whether the user can change the chat's name and settings, and delete other people's messages. */
export function canManage(chat: Chat, me: string): boolean {
  const role = memberOf(chat, me)?.role
  return chat.phase === 'live' && (role === 'founder' || role === 'admin')
}

/** Whether the user can create invite links, for people and for keepers. */
export function canInvite(chat: Chat, me: string): boolean {
  return chat.phase === 'live' && memberOf(chat, me)?.keeper === false && (!chat.settings.admins_invite || canManage(chat, me))
}

/** Whether the user can give the chat a server at an origin. Without an admin's role, it has to replace a lost one. */
export function canAddServer(chat: Chat, me: string, origin: string): boolean {
  return canManage(chat, me) || chat.replaceable_origins?.includes(origin) === true
}

/** Whether the user can write messages. */
export function canPost(chat: Chat, me: string): boolean {
  return chat.phase === 'live' && chat.successor === undefined && (chat.settings.admins_post !== true || canManage(chat, me))
}

/** Whether a message shows its text, instead of a reason why there is none. */
export function isReadable(message: Message): boolean {
  return message.deleted !== true && (message.problem === undefined || message.state === 'failed')
}

/** Whether a message has something to copy or forward. A call has not. */
export const hasContent = (message: Message) => isReadable(message) && message.call === undefined

export function rightsFor(chat: Chat, me: string, message: Message): Rights {
  if (message.state === 'failed') return { ...NONE, resend: canPost(chat, me) }
  if (chat.phase !== 'live' || message.deleted === true || carriesImport(message)) return NONE
  if (message.imported !== undefined) return { ...NONE, reply: canPost(chat, me) }
  const own = isOwn(chat, me, message)
  const readable = isReadable(message)
  return { ...NONE, reply: readable && canPost(chat, me), react: readable && chat.successor === undefined, edit: own && readable && canPost(chat, me) && message.poll === undefined && message.call === undefined, remove: own || canManage(chat, me) }
}

/** Whether the user can remove a member: that needs a higher role than the member has. */
export function canRemove(chat: Chat, me: string, member: Member): boolean {
  const outranks = member.role === 'member' || (member.role === 'admin' && memberOf(chat, me)?.role === 'founder')
  return canManage(chat, me) && outranks && !isSamePerson(chat, me, member.device)
}

/** Whether the user can make a member an admin, as any admin can, or undo that, as only the founder can. */
export function canChangeRole(chat: Chat, me: string, member: Member): boolean {
  const isFounder = memberOf(chat, me)?.role === 'founder'
  return canManage(chat, me) && (isFounder ? member.role !== 'founder' : (member.pending_role ?? member.role) === 'member')
}

const WEEK_MS = 7 * 24 * 3_600_000

const comes = (device: Member) => device.online || device.by_mail === true || Date.now() - Date.parse(device.last_seen ?? '') < WEEK_MS

/** Whether the user can pass the founder's role on to a member. Only an admin who still comes is offered it. */
export function canHandOver(chat: Chat, me: string, member: Member): boolean {
  const isAround = chat.members.some((device) => device.account === member.account && comes(device))
  return chat.phase === 'live' && memberOf(chat, me)?.role === 'founder' && (member.pending_role ?? member.role) === 'admin' && isAround
}

/** Returns the user's last message that can be edited, for Arrow-Up. */
export function lastEditable(chat: Chat, me: string, messages: readonly Message[]): Message | undefined {
  return messages.findLast((message) => isOwn(chat, me, message) && rightsFor(chat, me, message).edit)
}
