/** What cannot go on in a chat while some of its members are offline, or while nothing gets through at its host, in words. */
import type { Chat, Device } from '../api/types'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { currentLanguage, t } from '../words/words'
import { isHostStalled } from './host'
import { awaitsPosition } from './messages'
import { accountOf, isBeingRemoved, isOwn, isSamePerson, people } from './people'
import type { Room } from './state'
import { unreachableDevices } from './unreachable'

/** A device is offline, is offline but uses the mailbox, or cannot connect because of its network, or because its DeMes is older or newer than this one. */
export type Absence = 'offline' | 'mail' | 'unreachable' | 'older' | 'newer'

export interface Missing {
  /** Who is missing: people by name, or the devices of people who are here. */
  away: string[]
  /** Why each of them is missing, in the same order. */
  why: Absence[]
  /** `away` is the host's device, which has long done nothing for this one. */
  stalled: boolean
  /** A change has waited for days, and the node offers this user to continue. */
  overdue: boolean
  /** When the chat goes on by itself: "when they’re back". */
  when: string
  /** The devices that the chat can continue without; empty until it is worth asking. */
  without: Device[]
}

export interface Waiting extends Missing {
  /** What waits for them: "3 messages wait here and go out when they’re back." */
  words: string
  /** Nothing can be sent, whoever else is online, or a change is overdue. The line then offers to continue; the details always do. */
  stuck: boolean
}

/** Names a missing device: by its owner, unless the owner is here with another one. */
function nameOf(chat: Chat, names: ReadonlyMap<string, string>, me: string, device: Device): { name: string; isDevice: boolean } {
  if (isSamePerson(chat, me, device.device)) return { name: t('your other device'), isDevice: true }
  const name = displayName(names, device)
  if (device.device === chat.host?.device) return { name: t('{name}’s device', { name }), isDevice: true }
  const isHere = chat.members.some((other) => other.online && other.device !== device.device && isSamePerson(chat, other.device, device.device))
  const isReturning = chat.joining?.some(({ account }) => account === accountOf(chat, device.device)) === true
  return isHere || isReturning ? { name: t('{name}’s other device', { name }), isDevice: true } : { name, isDevice: false }
}

/** How many of the missing devices have to come back: a majority of the council decides. */
function needed(chat: Chat, missingDevices: number): number {
  const council = chat.members.filter((member) => member.council).length
  return Math.floor(council / 2) + 1 - (council - missingDevices)
}

/** The devices without which new messages cannot be put in order. */
export function missingIn(chat: Chat, names: ReadonlyMap<string, string>, me: string): Missing {
  const without = chat.can_continue ?? []
  const stalled = isHostStalled(chat)
  const offered = stalled ? without.filter((device) => device.device === chat.host?.device) : without
  const devices = offered.length > 0 ? offered : chat.members.filter((member) => member.council && !member.online)
  const named = devices.map((device) => ({ ...nameOf(chat, names, me, device), member: chat.members.find((member) => member.device === device.device) }))
  const away = [...new Set(named.map(({ name }) => name))]
  const why = away.map((name): Absence => {
    const other = named.find((each) => each.name === name && each.member?.incompatible === true)?.member
    if (other !== undefined) return other.release === 'newer' ? 'newer' : 'older'
    if (named.some((each) => each.name === name && each.member?.unreachable === true)) return 'unreachable'
    return named.some((each) => each.name === name && (each.member?.by_mail === true || each.member?.browser === true)) ? 'mail' : 'offline'
  })
  const oneIsEnough = away.length > 1 && needed(chat, devices.length) === 1
  const whenBack = oneIsEnough ? t('when one of them is back') : away.length === 1 && named[0]?.isDevice === true ? t('when it’s back') : t('when they’re back')
  return { away, why, stalled, overdue: chat.offers_continue === true, when: why.includes('unreachable') ? t('when you can connect') : whenBack, without }
}

/** A sentence for each reason why members are missing. A node without connections cannot tell who is offline. */
export function absences(missing: Missing, knowsPresence = true): string {
  if (missing.stalled) return t('Nothing gets through at {who}.', { who: formatList(missing.away) })
  const say = (why: Absence, sentence: (values: { n: number; who: string }) => string): string[] => {
    const names = missing.away.filter((_, at) => missing.why[at] === why)
    const who = formatList(names.map((each, at) => (at === 0 && each === t('your other device') ? t('Your other device') : each)))
    return names.length === 0 ? [] : [sentence({ n: names.length, who })]
  }
  return [
    ...say('older', (values) => t('{who} have to update DeMes.', values)),
    ...say('newer', (values) => t('{who} use a newer DeMes: update yours.', values)),
    ...say('mail', (values) => (missing.overdue ? t('Waiting for {who}.', values) : t('{who} are reached by mailbox.', values))),
    ...say('unreachable', (values) => t('{who} can’t be reached from this network.', values)),
    ...say('offline', (values) => (knowsPresence ? t('{who} are offline.', values) : t('Waiting for {who}.', values))),
  ].join(' ')
}

/** How many of which voters are a majority, with the user last. Null if there is only one, or their names do not tell them apart. */
function majorityOf(chat: Chat, names: ReadonlyMap<string, string>): { n: number; who: string } | null {
  const voters = chat.members.filter((member) => member.council)
  if (voters.length <= 2 || new Set(voters.map((member) => displayName(names, member))).size < voters.length) return null
  const others = voters.filter((member) => !isSamePerson(chat, chat.me, member.device)).map((member) => displayName(names, member))
  const who = others.length === voters.length ? formatList(others) : t('{names} and you', { names: others.join(currentLanguage() === 'fa' ? '، ' : ', ') })
  return { n: Math.floor(voters.length / 2) + 1, who }
}

/** Says how many messages nobody has got. That the order of the others is not final yet is no news for the user. */
function aboutMessages(room: Room, me: string, when: string, byMail: boolean): string[] {
  const { chat } = room
  const pending = room.messages.filter((message) => awaitsPosition(message) && message.deleted !== true && message.state === 'pending').length
  const unsent = pending + room.outbox.filter((item) => item.echo === undefined && item.problem === undefined).length
  const isHeard = chat.keys.state !== 'lost' && chat.members.some((member) => member.online && !member.keeper && !isSamePerson(chat, me, member.device))
  return unsent === 0 || isHeard || byMail ? [] : [t('{n} messages wait here and go out {when}.', { n: unsent, when })]
}

/** A change of members needs a majority of the voters: in turns if they vote by mail, and otherwise together. */
function aboutMembers(chat: Chat, names: ReadonlyMap<string, string>, when: string, byMail: boolean): string {
  const values = byMail ? majorityOf(chat, names) : null
  if (values === null) return t('The change of members takes effect {when}.', { when })
  if (chat.decides_by_mail === true) return t('The change of members takes effect when {n} of {who} have opened DeMes a few times, in turns.', values)
  return t('The change of members takes effect when {n} of {who} are online together.', values)
}

/** Whether a join, a removal or a change of role waits. */
export function isChanging({ members_changing: changing, joining = [] }: Chat): boolean {
  return changing === true || joining.length > 0
}

/** Names who is joining, and who is being removed. */
function aboutPeople(chat: Chat, names: ReadonlyMap<string, string>): string[] {
  const own = accountOf(chat, chat.me)
  const returning = (chat.joining ?? []).filter(({ account }) => chat.members.some((member) => member.account === account))
  const joining = (chat.joining ?? []).filter((person) => !returning.includes(person)).map((person) => displayName(names, person))
  const removing = (chat.removing ?? []).filter(({ account }) => account !== own).map((person) => displayName(names, person))
  return [
    ...(joining.length > 0 ? [t('{who} are joining.', { n: joining.length, who: formatList(joining) })] : []),
    ...returning.map((person) => t('{name} is joining with a new device.', { name: displayName(names, person) })),
    ...(removing.length > 0 ? [t('{who} are being removed.', { n: removing.length, who: formatList(removing) })] : []),
    ...(isBeingRemoved(chat) ? [t('You are being removed from this chat.')] : []),
  ]
}

/** A sentence for each kind of thing that waits. */
function sentences(room: Room, names: ReadonlyMap<string, string>, me: string, when: string, byMail: boolean): string[] {
  const knocks = room.chat.knocks?.length ?? 0
  return [
    ...aboutMessages(room, me, when, byMail),
    ...(room.invited ? [t('Your invite link will work {when}.', { when })] : []),
    ...(isChanging(room.chat) ? [...aboutPeople(room.chat, names), aboutMembers(room.chat, names, when, byMail)] : []),
    ...(knocks > 0 ? [t('{n} people can join {when}.', { n: knocks, when })] : []),
  ]
}

/** Whether the chat shows a better instruction than to wait. An invite that it asked for may have to wait, though. */
function hasInstruction({ chat, invited }: Room): boolean {
  if (chat.problem?.code === 'stale-copy' || chat.problem?.code === 'needs-update') return true
  return chat.apart !== undefined && !(chat.apart.step === 'invite' && invited)
}

/** What waits in a room and for whom; null if nothing does. Friends who are offline are no news of their own. */
export function waitingIn(room: Room, names: ReadonlyMap<string, string>, me: string, byMail = false): Waiting | null {
  const { chat } = room
  if (chat.phase !== 'live' || hasInstruction(room)) return null
  const missing = missingIn(chat, names, me)
  if (missing.stalled) return { ...missing, words: t('What you write is kept.'), stuck: true }
  if (missing.overdue) return { ...missing, words: [...aboutPeople(chat, names), t('A change has waited for three days or more.')].join(' '), stuck: true }
  if (chat.mode !== 'provisional' || missing.away.length === 0) return null
  const words = sentences(room, names, me, missing.when, byMail)
  const keysWait = chat.keys.state === 'lost' && missing.without.length > 0
  const updateHelps = missing.why.some((why) => why === 'older' || why === 'newer') && room.messages.some(awaitsPosition)
  return words.length > 0 || keysWait || updateHelps ? { ...missing, words: words.join(' '), stuck: keysWait } : null
}

/** Whether messages wait because people are not online together, and no keeper is there to take them. */
export function lacksKeeper(room: Room, me: string): boolean {
  const { chat } = room
  if (chat.phase !== 'live' || chat.request !== undefined || chat.blocked === true || hasInstruction(room) || isHostStalled(chat)) return false
  if (chat.members.some((member) => member.keeper && member.online) || unreachableDevices(chat).length > 0) return false
  const others = people(chat, me).filter((person) => !person.you)
  if (chat.mode !== 'provisional' && others.some((person) => person.online)) return false
  const last = room.messages.findLast((message) => isOwn(chat, me, message) && message.deleted !== true && (message.position !== null || awaitsPosition(message)))
  if (last === undefined) return false
  const away = others.filter(({ online, devices }) => !online && devices.some((device) => device.incompatible !== true && device.revoked !== true && device.leaving !== true))
  return away.some((person) => last.position === null || (last.held_by < last.members && person.held < last.position))
}
