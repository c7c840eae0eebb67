import { useState } from 'react'
import { problemOf } from '../api/request'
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
  const [isUndelivered, setUndelivered] = useState(false)
  const remove = async () => {
    const deleting = isUndelivered ? session.api.deleteChat(chat.id, true) : session.api.deleteChat(chat.id)
    const mustAsk = await deleting.then(() => false, (error: unknown) => problemOf(error).code === 'undelivered')
    setUndelivered(mustAsk)
    return !mustAsk && session.attempt(deleting)
  }
  const close = () => {
    setUndelivered(false)
    onClose()
  }
  const action = member ? t('Leave and delete') : t('Delete')
  return (
    <ConfirmDialog
      open={open}
      title={t('Delete {title}?', { title })}
      description={member ? `${gone} ${t('You also leave the chat, on all your devices. To come back, you need a new invite link.')}` : gone}
      action={isUndelivered ? t('Delete anyway') : action}
      icon="trash"
      onConfirm={remove}
      onClose={close}
    >
      <MessageCount chat={chat} of="device" />
      {isUndelivered && <p className="inline-problem" role="alert">{t('The others do not have everything that you have sent here. If you delete the chat now, they never get it.')}</p>}
    </ConfirmDialog>
  )
}
