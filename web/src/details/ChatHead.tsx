import { useState } from 'react'
import type { Chat } from '../api/types'
import { ChatFace } from '../chat/ChatFace'
import { lastDirection, MessageText } from '../chat/MessageText'
import { useStore } from '../state/context'
import { wholeTitle } from '../state/directory'
import { isGroup } from '../state/partner'
import { canManage } from '../state/rights'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { ChatPicture } from './ChatPicture'
import { EditForm } from './EditForm'

/** A chat's picture, name and description, and for a group's admins the dialog that changes them. */
export function ChatHead({ chat, me }: { chat: Chat; me: string }) {
  const title = useStore((state) => wholeTitle(state.rooms, chat))
  const [editing, setEditing] = useState(false)
  const { description } = chat
  const said = { text: description ?? '', tree: chat.description_tree }
  const canEdit = chat.phase === 'live' && isGroup(chat) && canManage(chat, me)
  return (
    <div className="chat-head">
      <ChatFace chat={chat} huge />
      <p className="details-name"><bdi>{title}</bdi></p>
      {description !== undefined && <div className="description" dir={lastDirection(said)}><MessageText {...said} /></div>}
      {canEdit && <Button look="quiet" icon="pen" aria-haspopup="dialog" onClick={() => setEditing(true)}>{t('Edit group')}</Button>}
      <Dialog open={editing && canEdit} onClose={() => setEditing(false)} title={t('Edit group')}>
        <ChatPicture chat={chat} />
        <EditForm chat={chat} onDone={() => setEditing(false)} />
      </Dialog>
    </div>
  )
}
