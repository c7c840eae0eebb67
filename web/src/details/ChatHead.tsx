import { useState } from 'react'
import type { Chat } from '../api/types'
import { ChatFace } from '../chat/ChatFace'
import { useChatTitle } from '../state/context'
import { isGroup } from '../state/partner'
import { canManage } from '../state/rights'
import { directionOf } from '../text/direction'
import { harmlessText } from '../text/harmless'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { ChatPicture } from './ChatPicture'
import { EditForm } from './EditForm'

/** A chat's picture, name and description, and for a group's admins the dialog that changes them. */
export function ChatHead({ chat, me }: { chat: Chat; me: string }) {
  const title = useChatTitle(chat)
  const [editing, setEditing] = useState(false)
  const { description } = chat
  const canEdit = chat.phase === 'live' && isGroup(chat) && canManage(chat, me)
  return (
    <div className="chat-head">
      <ChatFace chat={chat} huge />
      <p className="details-name"><bdi>{title}</bdi></p>
      {description !== undefined && <p className="description" dir={directionOf(description)}>{harmlessText(description)}</p>}
      {canEdit && <Button look="quiet" icon="pen" aria-haspopup="dialog" onClick={() => setEditing(true)}>{t('Edit group')}</Button>}
      <Dialog open={editing && canEdit} onClose={() => setEditing(false)} title={t('Edit group')}>
        <ChatPicture chat={chat} />
        <EditForm chat={chat} onDone={() => setEditing(false)} />
      </Dialog>
    </div>
  )
}
