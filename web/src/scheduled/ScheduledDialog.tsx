import { useEffect, useRef, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Message } from '../api/types'
import { useSession } from '../state/context'
import { harmlessText } from '../text/harmless'
import { fullTime } from '../text/time'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { OwnWords } from '../ui/OwnWords'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { TimeForm } from './TimeForm'

function Item({ message }: { message: Message }) {
  const { api } = useSession()
  const { problem, run } = useRequest()
  /** Null until the user has first asked to change it. */
  const [changing, setChanging] = useState<boolean | null>(null)
  const item = useRef<HTMLLIElement>(null)
  useEffect(() => {
    if (changing !== null) item.current?.querySelector<HTMLElement>(changing ? 'textarea' : '.scheduled-change')?.focus()
  }, [changing])
  const { text, sent_at: at } = message
  const change = async (next: string, time: string) => {
    await api.scheduled.change(message, { text: next, send_at: time === at ? undefined : time })
    setChanging(false)
  }
  return (
    <li ref={item} className="scheduled">
      {changing === true ? <TimeForm text={text} at={at} action={t('Save')} onSubmit={change} onCancel={() => setChanging(false)} /> : (
        <>
          <h3><time dateTime={at}>{fullTime(at)}</time></h3>
          <OwnWords className="scheduled-text">{harmlessText(text)}</OwnWords>
          {message.elsewhere === true && <p className="hint">{t('Your other device sends it. A change counts once both have been online together.')}</p>}
          <ProblemText problem={problem ?? message.problem ?? null} />
          <div className="scheduled-actions">
            <Button icon="send" onClick={() => void run(async () => void await api.scheduled.sendNow(message))}>{t('Send now')}</Button>
            <Button icon="pen" className="scheduled-change" onClick={() => setChanging(true)}>{t('Change')}</Button>
            <Button icon="trash" onClick={() => void run(() => api.scheduled.cancel(message))}>{t('Don’t send')}</Button>
          </div>
        </>
      )}
    </li>
  )
}

/** Lists the messages that wait for their time, to change, cancel or send them. */
export function ScheduledDialog({ messages, open, onClose }: { messages: readonly Message[]; open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Scheduled messages')} description={t('DeMes must be running at their time.')} last=".composer-field">
      <ul>{messages.map((message) => <Item key={message.id} message={message} />)}</ul>
    </Dialog>
  )
}
