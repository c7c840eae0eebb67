import type { Chat, Device } from '../api/types'
import { ContinueLink } from '../chat/ContinueLink'
import { useHasLinks } from '../state/presence'
import { absences, missingIn } from '../state/waiting'
import { t } from '../words/words'

interface MissingProps {
  chat: Chat
  names: Map<string, string>
  me: string
}

/** The voters that a chat without a host lacks, if one of them has written to the mailbox lately. The node offers nothing then, but a phone can be lost after its last letter. */
function awaitedByMail(chat: Chat): Device[] {
  const away = chat.members.filter((member) => member.council && !member.online)
  const waits = chat.phase === 'live' && chat.mode === 'provisional' && chat.problem === undefined
  return waits && away.some((member) => member.by_mail === true) ? away.map(({ device, name }) => ({ device, name })) : []
}

function missingOf({ chat, names, me }: MissingProps) {
  const byMail = awaitedByMail(chat)
  return missingIn(byMail.length > 0 ? { ...chat, can_continue: byMail } : chat, names, me)
}

/** Only the link, for a browser whose change of members waits for a single device. */
export function WithoutOnlyVoter(props: MissingProps) {
  const missing = missingOf(props)
  const hasOneVoter = props.chat.members.filter((member) => member.council).length === 1
  return hasOneVoter && missing.without.length > 0 && <ContinueLink chat={props.chat.id} missing={missing} />
}

/** The way to continue without devices, among a chat's details. */
export function MissingDevices({ chat, names, me }: MissingProps) {
  const canConnect = useHasLinks(chat)
  const missing = missingOf({ chat, names, me })
  if (missing.without.length === 0) return null
  return (
    <section className="details-part">
      <h3>{t('Missing devices')}</h3>
      <p>{absences(missing, canConnect)}</p>
      <ContinueLink chat={chat.id} missing={missing} />
    </section>
  )
}
