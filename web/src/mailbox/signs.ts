/** What the page says of messages and joins that go by a mailbox. "You can close DeMes" needs the node's word. */
import type { Chat, Join, Member } from '../api/types'
import { isBeingRemoved, people, type Person } from '../state/people'
import { unreachableDevices } from '../state/unreachable'
import { withClosing } from '../status/closing'
import { harmlessLine } from '../text/harmless'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { fromNode } from '../words/fromNode'
import { t } from '../words/words'

/** With more people, the sign names nobody. */
const MOST_NAMES = 3

/** A browser reads the mailbox at its chat's server, also if it has written no letter yet. */
const isExpected = ({ no_mailbox, linkable, long_away }: Member) => no_mailbox !== true || (linkable === true && long_away !== true)
const reads = ({ devices }: Person) => devices.some((device) => isExpected(device) || device.long_away === true)

/** The sign of a message that a relay has taken. It promises nothing for people who may never read the mailbox, or are being removed. */
export function mailedSign(chat: Chat, names: ReadonlyMap<string, string> = new Map()): string {
  if (isBeingRemoved(chat)) return t('What you write may reach nobody.')
  // The others may have deleted the keys that it is written with.
  if (chat.behind === 'known') return t('Sent. The others may be able to read it only after your next visit.')
  const removed = new Set(chat.removing?.map(({ account }) => account))
  const others = people(chat, chat.me).filter((person) => !person.you && !removed.has(person.account))
  if (others.length === 0 && removed.size > 0) return withClosing(chat, '')
  const readers = [...others.filter(reads).map((person) => person.primary), ...(chat.invited ?? [])].map((person) => displayName(names, person))
  const rest = others.filter((person) => !reads(person)).map((person) => displayName(names, person.primary))
  const isSilent = readers.length > 0 && readers.length <= MOST_NAMES && areAllLongAway(chat)
  const waiting = withClosing(chat, isSilent ? t('Nothing has come from {who} for weeks. This is kept for them.', { who: formatList(readers) }) : waitingFor(readers))
  if (rest.length === 0) return waiting
  const doubt = doubtAbout(chat, rest)
  return readers.length === 0 ? doubt : `${waiting} ${doubt}`
}

function areAllLongAway({ members, me, invited = [] }: Chat): boolean {
  const readers = members.filter((member) => member.device !== me && member.keeper !== true && isExpected(member))
  return invited.length === 0 && readers.length === 0
}

/** The sign of a chat that lacks messages which the mailbox no longer has. */
export function behindSign({ behind }: Chat): string {
  if (behind === 'possible') return t('You were away for long, so messages may be missing. Look again in a few days.')
  return t('Some messages are missing. They come after another member has opened DeMes. Look again in a few days.')
}

function doubtAbout(chat: Chat, names: string[]): string {
  if (unreachableDevices(chat).length > 0) return t('Some may get this only when you can connect.')
  if (names.length > MOST_NAMES) return t('Some may get this only when you are online together.')
  return t('It may reach {who} only when you are online together.', { who: formatList(names) })
}

function waitingFor(readers: string[]): string {
  if (readers.length === 0) return t('Waiting for your other devices.')
  if (readers.length > MOST_NAMES) return t('Waiting for the others.')
  return t('Waiting for {who}.', { who: formatList(readers) })
}

/** The sign of a join whose request a relay has taken; null for any other. */
export function mailedJoinSign({ mailed, state, problem }: Join): string | null {
  if (mailed !== true || state !== 'connecting' || problem === undefined) return null
  const { detail, coded_detail: coded } = problem // it has names from the link
  return fromNode(harmlessLine(detail), coded)
}

/** The sign of a chat whose status is `invited`: the user's messages get no further until the invited open DeMes. */
export function invitedSign(chat: Chat, names: ReadonlyMap<string, string> = new Map()): string {
  const { invited = [], status, woken } = chat
  const waiting = t('Waiting for {who} to open DeMes.', { who: formatList(invited.map((person) => displayName(names, person))) })
  if (status?.come_back !== true) return withClosing(chat, waiting)
  const sign = `${waiting} ${t('You can close it now, but have to open it again after that.')}`
  return woken === 'server' ? `${sign} ${t('A notification will tell you when.')}` : sign
}
