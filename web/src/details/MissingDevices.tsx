import type { Chat } from '../api/types'
import { ContinueLink } from '../chat/ContinueLink'
import { absences, missingIn } from '../state/waiting'
import { t } from '../words/words'

/** The way to continue without devices whenever the node offers it. The waiting line shows it only while nothing can be sent. */
export function MissingDevices({ chat, names, me }: { chat: Chat; names: Map<string, string>; me: string }) {
  const missing = missingIn(chat, names, me)
  if (missing.without.length === 0) return null
  return (
    <section className="details-part">
      <h3>{t('Missing devices')}</h3>
      <p>{absences(missing)}</p>
      <ContinueLink chat={chat.id} missing={missing} />
    </section>
  )
}
