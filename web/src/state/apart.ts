/** Members who can be reached, but go on in another copy of a chat. */
import type { Apart, Chat } from '../api/types'
import { displayName, displayNames } from '../text/namesakes'
import { t } from '../words/words'

/** Names the people of the other copy, each once. A stranger who takes a member's name is told apart from that member. */
export function namesApart(chat: Chat, apart: Apart): string[] {
  const strangers = apart.people.filter((person) => !chat.members.some((member) => member.device === person.device))
  // The account that a stranger claims proves nothing.
  const names = displayNames([...chat.members, ...strangers.map(({ device, name }) => ({ device, name, account: device }))])
  const all = [...new Set(apart.people.map((person) => displayName(names, person)))]
  return all.length > 0 ? all : [t('other members')]
}
