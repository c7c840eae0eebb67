/** Names, before a call begins, the people who cannot take part. */
import type { Chat } from '../api/types'
import { someNames } from '../files/LeftOut'
import { usePersonName, useSession } from '../state/context'
import { people } from '../state/people'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { leftOutOfCalls } from './calls'

export function LeftOutDialog({ chat }: { chat: Chat }) {
  const { calls } = useSession()
  const nameOf = usePersonName()
  const leftOut = leftOutOfCalls(chat)
  const isAnybodyLeft = people(chat, chat.me).filter(({ you }) => !you).length > leftOut.length
  const who = someNames(leftOut.map(({ primary }) => nameOf(primary)))
  const close = () => calls.endWarning(false)
  return (
    <Dialog open onClose={close} title={t('Calls don’t work in a browser')} description={t('{who} can’t take part. You can send a voice message instead.', { who })}>
      <div className="dialog-actions">
        <Button onClick={close}>{isAnybodyLeft ? t('Cancel') : t('Back')}</Button>
        {isAnybodyLeft && <Button look="primary" icon="call" onClick={() => calls.endWarning(true)}>{t('Call the others')}</Button>}
      </div>
    </Dialog>
  )
}
