/** Names, before a call begins, the people who cannot take part, and what they need. */
import type { Chat } from '../api/types'
import { someNames } from '../files/LeftOut'
import { usePersonName, useSession } from '../state/context'
import { people } from '../state/people'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { leftOutOfCalls, serversOf } from './browsers'

function whatIsNeeded(chat: Chat): string {
  if (serversOf(chat).length > 0) return t('The chat’s server doesn’t carry calls. Tell whoever runs it.')
  return `${t('Calls with a browser need the chat’s own server.')} ${t('An admin can add one under Delivery.')}`
}

export function LeftOutDialog({ chat }: { chat: Chat }) {
  const { calls } = useSession()
  const nameOf = usePersonName()
  const leftOut = leftOutOfCalls(chat)
  const isUserLeftOut = calls.lacksServer(chat)
  const isAnybodyLeft = !isUserLeftOut && people(chat, chat.me).filter(({ you }) => !you).length > leftOut.length
  const who = someNames(leftOut.map(({ primary }) => nameOf(primary)))
  const close = () => calls.endWarning(false)
  const title = isUserLeftOut ? t('Calls don’t work here yet') : t('{who} can’t take part', { who })
  return (
    <Dialog open onClose={close} title={title} description={`${whatIsNeeded(chat)} ${t('You can send a voice message instead.')}`}>
      <div className="dialog-actions">
        <Button onClick={close}>{isAnybodyLeft ? t('Cancel') : t('Back')}</Button>
        {isAnybodyLeft && <Button look="primary" icon="call" onClick={() => calls.endWarning(true)}>{t('Call the others')}</Button>}
      </div>
    </Dialog>
  )
}
