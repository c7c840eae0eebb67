import { useState } from 'react'
import type { Chat } from '../api/types'
import { Advanced } from '../details/Advanced'
import { ChatHead } from '../details/ChatHead'
import { ChatSettings } from '../details/ChatSettings'
import { Delivery } from '../details/Delivery'
import { Mute } from '../details/Mute'
import { SteadyHostRow } from '../host/SteadyHost'
import { isGroup } from '../state/partner'
import { canManage } from '../state/rights'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { laterDialog } from '../ui/later'
import { t } from '../words/words'
import { Keepers } from './Keepers'
import { Members } from './Members'

const GalleryDialog = laterDialog(async () => (await import('../gallery/GalleryDialog')).GalleryDialog)
const InviteDialog = laterDialog(async () => (await import('./InviteDialog')).InviteDialog)

interface PanelProps {
  chat: Chat
  names: Map<string, string>
  me: string
}

/** Everything about a chat: its picture, media, notifications and settings, and then its members. */
export function Panel(props: PanelProps) {
  const { chat, me } = props
  const [dialog, setDialog] = useState<'gallery' | 'invite' | null>(null)
  const close = () => setDialog(null)
  const live = chat.phase === 'live'
  return (
    <div className="panel-parts">
      <ChatHead chat={chat} me={me} />
      <div className="panel-rows">
        <div className="fold fold-line">
          <button type="button" className="fold-button" aria-haspopup="dialog" onClick={() => setDialog('gallery')}>
            <Icon name="picture" /><span className="fold-words">{t('Media, files and links')}</span>
          </button>
        </div>
        {live && chat.notes !== true && <Mute chat={chat} />}
        {live && <ChatSettings chat={chat} canEdit={canManage(chat, me)} />}
        {live && <SteadyHostRow {...props} />}
        {live && <Delivery {...props} />}
        {live && <Advanced {...props} />}
      </div>
      {chat.notes !== true && (
        <Members {...props}>
          {live && isGroup(chat) && <Button icon="plus" aria-haspopup="dialog" onClick={() => setDialog('invite')}>{t('Add people')}</Button>}
        </Members>
      )}
      <Keepers {...props} />
      <GalleryDialog chat={chat.id} open={dialog === 'gallery'} onClose={close} />
      <InviteDialog chat={chat} open={dialog === 'invite'} onClose={close} />
    </div>
  )
}
