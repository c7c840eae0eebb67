import type { Chat } from '../api/types'
import { InviteCard } from '../members/InviteCard'
import { LastingLink } from '../members/LastingLink'
import { isGroup } from '../state/partner'
import { t } from '../words/words'

/** Shown in a chat without other members: the first thing to do is to invite somebody, unless it holds the user's notes. */
export function FirstInvite({ chat }: { chat: Chat }) {
  if (chat.notes === true) return <p className="quiet">{t('Keep notes, links and files here. Only you can read them, on all your devices.')}</p>
  if (!isGroup(chat)) return null
  return (
    <section className="alone card" aria-labelledby="alone">
      <h2 id="alone">{t('Invite people')}</h2>
      <InviteCard key={chat.id} chat={chat} option={<LastingLink chat={chat} />} />
    </section>
  )
}
