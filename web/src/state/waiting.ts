/** What cannot go on in a chat while some of its members are offline, or while nothing gets through at its host, in words. */
import type { Chat, Device } from '../api/types'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { currentDirection, t } from '../words/words'
import { isHostStalled } from './host'
import { accountOf, isSamePerson } from './people'

/** A device is offline, is offline but uses the mailbox, or cannot connect because of its network, or because its DeMes is older or newer than this one. */
export type Absence = 'offline' | 'mail' | 'unreachable' | 'older' | 'newer'

export interface Missing {
  /** Who is missing: people by name, or the devices of people who are here. */
  away: string[]
  /** Why each of them is missing, in the same order. */
  why: Absence[]
  /** `away` is the host's device, which has long done nothing for this one. */
  stalled: boolean
  /** A change has waited for days or for a removed voter, and the node offers this user to continue. */
  overdue: boolean
  /** When the chat goes on by itself: "when they’re back". */
  when: string
  /** The devices that the chat can continue without; empty until it is worth asking. */
  without: Device[]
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

/** The devices without which new messages cannot be put in order, or else the given ones. */
export function missingIn(chat: Chat, names: ReadonlyMap<string, string>, me: string, given?: Device[]): Missing {
  const without = chat.can_continue ?? []
  const stalled = isHostStalled(chat)
  const offered = stalled ? without.filter((device) => device.device === chat.host?.device) : without
  const devices = given ?? (offered.length > 0 ? offered : chat.members.filter((member) => member.council && !member.online))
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
  const who = others.length === voters.length ? formatList(others) : t('{names} and you', { names: others.join(currentDirection() === 'rtl' ? '، ' : ', ') })
  return { n: Math.floor(voters.length / 2) + 1, who }
}

/** A change of members needs a majority of the voters: in turns if they vote by mail, and otherwise together. Null if naming the missing ones says more. */
export function aboutMembers(chat: Chat, names: ReadonlyMap<string, string>): string | null {
  const values = chat.mailbox === true ? majorityOf(chat, names) : null
  if (values === null) return null
  if (chat.decides_by_mail === true) return t('The change of members takes effect when {n} of {who} have opened DeMes a few times, in turns.', values)
  return t('The change of members takes effect when {n} of {who} are online together.', values)
}

/** Names who is joining, and who is being removed. */
export function aboutPeople(chat: Chat, names: ReadonlyMap<string, string>): string[] {
  const own = accountOf(chat, chat.me)
  const returning = (chat.joining ?? []).filter(({ account }) => chat.members.some((member) => member.account === account))
  const joining = (chat.joining ?? []).filter((person) => !returning.includes(person)).map((person) => displayName(names, person))
  const removing = (chat.removing ?? []).filter(({ account }) => account !== own).map((person) => displayName(names, person))
  return [
    ...(joining.length > 0 ? [t('{who} are joining.', { n: joining.length, who: formatList(joining) })] : []),
    ...returning.map((person) => t('{name} is joining with a new device.', { name: displayName(names, person) })),
    ...(removing.length > 0 ? [t('{who} are being removed.', { n: removing.length, who: formatList(removing) })] : []),
  ]
}
