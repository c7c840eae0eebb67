/** Words the status that the node has chosen for a chat. */
import type { Chat } from '../api/types'
import { behindSign, invitedSign, mailedSign } from '../mailbox/signs'
import { partnerOf } from '../state/partner'
import { people } from '../state/people'
import { unreachableAdvice, unreachableTitle } from '../state/unreachable'
import { aboutMembers, aboutPeople, absences, missingIn } from '../state/waiting'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { t } from '../words/words'
import { withClosing } from './closing'

export type Status = NonNullable<Chat['status']>
type Names = ReadonlyMap<string, string>

/** With more people, a sentence names nobody. */
const MAX_NAMES = 3

function unsentSentence(chat: Chat, names: Names): string {
  if (chat.members.some(({ keeper }) => keeper)) return t('Not sent yet: the server can’t be reached. Keep DeMes open.')
  const others = [...people(chat, chat.me).filter(({ you }) => !you).map(({ primary }) => primary), ...(chat.invited ?? [])]
  if (others.length === 0 || others.length > MAX_NAMES) return t('Not sent yet. It goes out when you are online together with another member.')
  return t('Not sent yet. It goes out when you are online together with {who}.', { who: formatList(others.map((other) => displayName(names, other)), 'disjunction') })
}

function storedSign(chat: Chat, names: Names): string {
  const partner = partnerOf(chat)
  return withClosing(chat, partner === undefined ? t('Waiting for the others.') : t('Waiting for {who}.', { who: displayName(names, partner) }))
}

function updateSentence(chat: Chat, names: Names): string {
  const outdated = chat.members.filter(({ incompatible }) => incompatible === true)
  return absences(missingIn(chat, names, chat.me, outdated))
}

export function sentenceOf(cause: Status['cause'], chat: Chat, names: Names): string {
  const missing = missingIn(chat, names, chat.me)
  const { when } = missing
  const waitingFor = missing.away.length === 0 ? '' : t('Waiting for {who}.', { who: formatList(missing.away) })
  const sentences: Record<Status['cause'], () => (string | null)[]> = {
    removed: () => [t('You are being removed from this chat.'), t('What you write may reach nobody.')],
    stalled: () => [absences(missing), t('What you write is kept.')],
    no_keys: () => [waitingFor, t('What you write is kept.')],
    invited: () => [invitedSign(chat, names)],
    awaits_member: () => [t('Not sent yet. It goes out when another member has opened DeMes, and you open it again.')],
    posting: () => [t('Not sent yet. Keep DeMes open.')],
    partly_posted: () => [t('Not sent to everybody yet. Keep DeMes open.')],
    overdue: () => [...aboutPeople(chat, names), t('A change waits for members who are away.'), waitingFor],
    incompatible: () => [updateSentence(chat, names), t('Messages may wait until then.')],
    unreachable: () => [unreachableTitle(chat, names), unreachableAdvice(chat)],
    unsent: () => [unsentSentence(chat, names), chat.status?.expires === true ? t('If it disappears before that, nobody gets it.') : null],
    consent: () => [t('This chat has a mailbox, which this device doesn’t use yet.')],
    files_later: () => [t('Files go out over the next days, when DeMes is open.')],
    files_tomorrow: () => [t('A file goes out tomorrow, when DeMes is open.')],
    behind: () => [behindSign(chat)],
    mailed: () => [chat.own_mailbox === true ? t('Sent to the server.') : t('Sent to the mailbox.'), mailedSign(chat, names)],
    stored: () => [t('Sent to the server.'), storedSign(chat, names)],
    change: () => [...aboutPeople(chat, names), aboutMembers(chat, names) ?? `${waitingFor} ${t('The change of members takes effect {when}.', { when })}`],
    knocks: () => [waitingFor, t('{n} people can join {when}.', { n: chat.knocks?.filter((knock) => knock.by_link !== true).length ?? 0, when })],
    partly_delivered: () => [t('Everyone but {who} has it. Whoever has it passes it on.', { who: formatList((chat.status?.lacking ?? []).map((person) => displayName(names, person))) })],
    invite: () => [waitingFor, t('Your invite link will work {when}.', { when })],
  }
  return Object.hasOwn(sentences, cause) ? sentences[cause]().join(' ').trim() : '' // an updated node may have more causes
}
