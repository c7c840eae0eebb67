import type { Chat } from '../api/types'
import { MessageCount } from '../imports/MessageCount'
import { useSession, useChatTitle } from '../state/context'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'

/** Asks before deleting a chat from this device. */
export function DeleteChatDialog({ chat, open, onClose }: { chat: Chat; open: boolean; onClose: () => void }) {
  const title = useChatTitle(chat)
  const session = useSession()
  const member = chat.phase === 'live' || chat.phase === 'lobby'
  const gone = t('Its messages and files are deleted from this device for good. The others keep theirs.')
  return (
    <ConfirmDialog
      open={open}
      title={t('Delete {title}?', { title })}
      description={member ? `${gone} ${t('You also leave the chat, on all your devices. To come back, you need a new invite link.')}` : gone}
      action={member ? t('Leave and delete') : t('Delete')}
      icon="trash"
      onConfirm={() => session.attempt(session.api.deleteChat(chat.id))}
      onClose={onClose}
    >
      <MessageCount chat={chat} of="device" />
    </ConfirmDialog>
  )
}
