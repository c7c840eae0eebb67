import type { Chat } from '../api/types'
import { useSession, useChatTitle } from '../state/context'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'

/** Asks before leaving a chat. */
export function LeaveDialog({ chat, open, onClose }: { chat: Chat; open: boolean; onClose: () => void }) {
  const title = useChatTitle(chat)
  const session = useSession()
  return (
    <ConfirmDialog
      open={open}
      title={t('Leave {title}?', { title })}
      description={t('You leave on all your devices, and keep the messages you have. To come back, you need a new invite link.')}
      action={t('Leave')}
      icon="leave"
      onConfirm={() => session.attempt(session.api.leave(chat.id))}
      onClose={onClose}
    />
  )
}
