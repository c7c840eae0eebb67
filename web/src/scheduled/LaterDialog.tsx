import { useRef } from 'react'
import { withEmoji } from '../chat/useCompletion'
import { useSession } from '../state/context'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { TimeForm } from './TimeForm'

interface LaterDialogProps {
  chat: string
  /** What is in the field. */
  text: string
  replyTo: string | undefined
  open: boolean
  onScheduled: () => void
  onClose: () => void
}

/** Schedules the text in the field. */
export function LaterDialog({ chat, text, replyTo, open, onScheduled, onClose }: LaterDialogProps) {
  const session = useSession()
  /** A request that got no answer is repeated with its key. */
  const last = useRef({ request: '', key: '' })
  const schedule = async (said: string, at: string) => {
    if (last.current.request !== at + said) last.current = { request: at + said, key: crypto.randomUUID() }
    await session.api.scheduled.add(chat, last.current.key, { text: withEmoji(said), send_at: at, reply_to: replyTo })
    last.current = { request: '', key: '' }
    onScheduled()
    onClose()
  }
  return (
    <Dialog open={open} onClose={onClose} title={t('Send later')} first={text.trim() === '' ? 'textarea' : 'input'} last=".composer-field">
      <TimeForm text={text} action={t('Schedule')} onSubmit={schedule} onCancel={onClose} />
    </Dialog>
  )
}
