import type { Message } from '../api/types'
import { useSession } from '../state/context'
import { plainText } from '../text/plain'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { useLastValue } from '../ui/useLastValue'
import { t } from '../words/words'

interface DeleteDialogProps {
  message: Message | null
  /** Whether the user wrote it. */
  own: boolean
  /** Whether it is deleted only from this device. */
  here: boolean
  onClose: () => void
}

/** Asks before a message is deleted for everyone, or from this device. */
export function DeleteDialog({ message, own, here, onClose }: DeleteDialogProps) {
  const session = useSession()
  const shown = useLastValue(message)
  const forEveryone = `${own ? '' : `${t('Someone else wrote it.')} `}${t('It will be deleted for everyone. People who have read it may have kept a copy.')}`
  return (
    <ConfirmDialog
      open={message !== null}
      title={here ? t('Delete this message for you?') : t('Delete this message?')}
      description={here ? t('It is deleted from this device for good, with its files. The other members and your other devices keep it.') : forEveryone}
      action={here ? t('Delete for me') : t('Delete')}
      icon="trash"
      onConfirm={async () => message !== null && (here ? session.attempt(session.api.deleteHere(message.chat, message.id)) : session.deleteMessage(message))}
      onClose={onClose}
    >
      {shown !== null && shown.text !== '' && <blockquote className="quote"><bdi className="quote-text">{plainText(shown)}</bdi></blockquote>}
    </ConfirmDialog>
  )
}
