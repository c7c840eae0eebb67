import type { Chat } from '../api/types'
import { Picture } from '../members/Picture'
import { partnerOf } from '../state/partner'
import { people } from '../state/people'
import { graphemes } from '../text/graphemes'
import { harmlessName } from '../text/harmless'
import { Avatar, useHue } from '../ui/Avatar'
import { Icon } from '../ui/Icon'

/** Returns the initials of the first two words. */
function initials(title: string): string {
  const words = title.split(/\s+/u).filter((word) => /[\p{L}\p{N}\p{Extended_Pictographic}]/u.test(word))
  const letters = words.slice(0, 2).map((word) => graphemes(word)[0] ?? '')
  return letters.join('').toLocaleUpperCase() || '?'
}

/** What stands for a chat: a tile for a group, and the other person's face for a chat of two. */
export function ChatFace({ chat, huge = false }: { chat: Chat; huge?: boolean }) {
  const hue = useHue(chat.id)
  const partner = partnerOf(chat)
  if (chat.notes === true) return <span className={`tile tile-notes${huge ? ' tile-huge' : ''}`} aria-hidden="true"><Icon name="pen" /></span>
  if (partner === undefined) {
    return <span className={`tile hue-${hue}${huge ? ' tile-huge' : ''}`} aria-hidden="true">{initials(harmlessName(chat.title))}<Picture id={chat.id} /></span>
  }
  const person = people(chat, chat.me).find(({ account }) => account === partner.account)
  const here = !huge && chat.phase === 'live' && person?.online === true
  return <Avatar account={partner.account} name={harmlessName(partner.name)} size={huge ? 'huge' : 'tile'} online={here || undefined} asleep={here && person.asleep} />
}
