import type { Chat } from '../api/types'
import { MessageCount } from '../imports/MessageCount'
import { useSession, useChatTitle } from '../state/context'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'

/** Asks before the history of a chat is deleted from this device. */
export function ClearDialog({ chat, open, onClose }: { chat: Chat; open: boolean; onClose: () => void }) {
  const title = useChatTitle(chat)
  const session = useSession()
  return (
    <ConfirmDialog
      open={open}
      title={t('Clear the history of {title}?', { title })}
      description={t('All messages and files so far are deleted from this device for good, except yours that still wait to be sent. The other members and your other devices keep them.')}
      action={t('Clear history')}
      icon="trash"
      onConfirm={() => session.attempt(session.api.clearHistory(chat.id))}
      onClose={onClose}
    >
      <MessageCount chat={chat} of="device" />
    </ConfirmDialog>
  )
}
