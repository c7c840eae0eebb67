import { useState } from 'react'
import type { Chat } from '../api/types'
import { someNames } from '../files/LeftOut'
import { usePersonName, useSession } from '../state/context'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'

/** The button that turns off a chat's mailbox, and its question, which names who depends on it. */
export function TurnOff({ chat, onDone }: { chat: Chat; onDone: () => void }) {
  const session = useSession()
  const nameOf = usePersonName()
  const [asking, setAsking] = useState(false)
  const away = chat.members.filter((member) => member.mail_limit !== undefined)
  const cutOff = away.filter(({ browser, unreachable }) => browser === true || unreachable === true)
  const byMail = away.filter((member) => member.by_mail === true && !cutOff.includes(member))
  const named = (members: Chat['members']) => ({ who: someNames(members.map((member) => nameOf(member))) })
  return (
    <>
      <Button aria-haspopup="dialog" onClick={() => setAsking(true)}>{t('Turn off for everyone')}</Button>
      <ConfirmDialog
        open={asking} title={t('Turn off the mailbox?')} description={t('Messages then travel only between members who are connected.')}
        action={t('Turn off for everyone')} onConfirm={() => session.attempt(session.api.deleteMailbox(chat.id).then(onDone))} onClose={() => setAsking(false)}
      >
        <div className="stack">
          {cutOff.length > 0 && <p><strong>{t('This cuts off {who}: only the mailbox reaches them.', named(cutOff))}</strong></p>}
          {byMail.length > 0 && <p>{t('You now reach {who} by mailbox.', named(byMail))}</p>}
          <p>{t('To turn it on again, members have to be online together.')}</p>
        </div>
      </ConfirmDialog>
    </>
  )
}
