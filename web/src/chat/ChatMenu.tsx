import { useState } from 'react'
import { canStartAnew } from '../anew/rules'
import type { Chat, DeskChange } from '../api/types'
import { FolderChoice, NameDialog } from '../folders/FolderChoice'
import { ImportDialog } from '../imports/useDrop'
import { BlockDialog } from '../members/BlockDialog'
import { LeaveDialog } from '../members/LeaveDialog'
import { useSession, useStore, usePersonName } from '../state/context'
import { accountOf, people } from '../state/people'
import { looksUnread } from '../state/state'
import { IconButton } from '../ui/Button'
import { Menu, MenuChoice, MenuGroup, MenuItem, MenuLine } from '../ui/Menu'
import { laterDialog } from '../ui/later'
import { t } from '../words/words'
import { currentNotifications, notificationChange, notificationOptions } from './muting'

const AnewDialog = laterDialog(async () => (await import('../anew/AnewDialog')).AnewDialog)
const ClearDialog = laterDialog(async () => (await import('./ClearDialog')).ClearDialog)
const DeleteChatDialog = laterDialog(async () => (await import('./DeleteChatDialog')).DeleteChatDialog)
const SaveDialog = laterDialog(async () => (await import('./SaveDialog')).SaveDialog)
const StarsDialog = laterDialog(async () => (await import('../stars/StarsDialog')).StarsDialog)
const GalleryDialog = laterDialog(async () => (await import('../gallery/GalleryDialog')).GalleryDialog)

function UnreadItem({ chat }: { chat: Chat }) {
  const session = useSession()
  const unread = useStore(({ rooms: { [chat.id]: room } }) => room !== undefined && looksUnread(room))
  const toggle = () => {
    if (unread) session.markRead(chat.id)
    void session.attempt(session.api.setDesk(chat.id, { marked_unread: !unread }))
  }
  return <MenuItem icon={unread ? 'checks' : 'unread'} onClick={toggle}>{unread ? t('Mark as read') : t('Mark as unread')}</MenuItem>
}

interface ChatMenuProps {
  chat: Chat
  onSearch?: () => void
  onInvite?: () => void
  onDetails?: () => void
  onDate?: () => void
}

/** Returns the items of a chat's menu, and the dialogs that they open. */
export function useChatMenu({ chat, onSearch, onInvite, onDetails, onDate }: ChatMenuProps) {
  const nameOf = usePersonName()
  const session = useSession()
  const [browsing, setBrowsing] = useState(false)
  const [starsOpen, setStarsOpen] = useState(false)
  const [leaving, setLeaving] = useState(false)
  const [clearing, setClearing] = useState(false)
  const [deleting, setDeleting] = useState(false)
  const [blocking, setBlocking] = useState(false)
  const [saving, setSaving] = useState(false)
  const [naming, setNaming] = useState(false)
  const [importing, setImporting] = useState(false)
  const [startingAnew, setStartingAnew] = useState(false)
  const others = people(chat, chat.me).filter((person) => person.account !== accountOf(chat, chat.me))
  const other = others.length === 1 ? others[0]?.primary : undefined
  const { desk } = chat
  const change = (next: DeskChange) => void session.attempt(session.api.setDesk(chat.id, next))
  const items = (
    <>
      {onSearch !== undefined && <MenuItem icon="search" onClick={onSearch}>{t('Search messages')}</MenuItem>}
      {onInvite !== undefined && <MenuItem icon="link" onClick={onInvite}>{t('Invite')}</MenuItem>}
      {onDetails !== undefined && <MenuItem icon="settings" onClick={onDetails}>{t('Chat details')}</MenuItem>}
      {chat.phase !== 'lobby' && <MenuItem icon="picture" onClick={() => setBrowsing(true)}>{t('Media, files and links')}</MenuItem>}
      {desk.stars !== undefined && <MenuItem icon="star" onClick={() => setStarsOpen(true)}>{t('Starred messages')}</MenuItem>}
      {onDate !== undefined && <MenuItem icon="calendar" onClick={onDate}>{t('Jump to a date')}</MenuItem>}
      {chat.phase !== 'lobby' && <MenuLine />}
      <MenuChoice
        icon={desk.muted_until === undefined && desk.notify !== 'none' ? 'bell' : 'mute'}
        label={t('Notifications')}
        value={currentNotifications(desk)}
        options={notificationOptions(desk)}
        onChange={(choice) => change(notificationChange(choice, Date.now()))}
      />
      <FolderChoice folder={desk.folder ?? ''} onChange={(folder) => change({ folder })} onNew={() => setNaming(true)} />
      <UnreadItem chat={chat} />
      <MenuItem icon="pin" onClick={() => change({ pinned: desk.pinned !== true })}>{desk.pinned === true ? t('Unpin') : t('Pin')}</MenuItem>
      <MenuItem icon="archive" onClick={() => change({ archived: desk.archived !== true })}>{desk.archived === true ? t('Unarchive') : t('Archive')}</MenuItem>
      <MenuLine />
      <MenuGroup icon="menu" label={t('Manage chat')}>
        {chat.phase !== 'lobby' && <MenuItem icon="down" onClick={() => setSaving(true)}>{t('Save as a file')}</MenuItem>}
        {chat.phase === 'live' && <MenuItem icon="import" onClick={() => setImporting(true)}>{t('Import a chat')}</MenuItem>}
        {canStartAnew(chat) && <MenuItem icon="people" onClick={() => setStartingAnew(true)}>{t('Start this group anew')}</MenuItem>}
        {chat.phase !== 'lobby' && <MenuItem icon="trash" danger onClick={() => setClearing(true)}>{t('Clear history')}</MenuItem>}
        {chat.phase !== 'left' && chat.phase !== 'removed' && chat.notes !== true && <MenuItem icon="leave" danger onClick={() => setLeaving(true)}>{t('Leave chat')}</MenuItem>}
        {other !== undefined && other.blocked !== true && <MenuItem icon="block" danger onClick={() => setBlocking(true)}>{t('Block {name}', { name: nameOf(other) })}</MenuItem>}
        <MenuItem icon="trash" danger onClick={() => setDeleting(true)}>{t('Delete chat')}</MenuItem>
      </MenuGroup>
    </>
  )
  const dialogs = (
    <>
      {other !== undefined && <BlockDialog person={other} open={blocking} onClose={() => setBlocking(false)} />}
      <GalleryDialog chat={chat.id} open={browsing} onClose={() => setBrowsing(false)} />
      <SaveDialog chat={chat.id} open={saving} onClose={() => setSaving(false)} />
      <StarsDialog chat={chat.id} open={starsOpen} onClose={() => setStarsOpen(false)} />
      <NameDialog open={naming} onSave={(folder) => session.api.setDesk(chat.id, { folder })} onClose={() => setNaming(false)} />
      <ImportDialog chat={chat} open={importing} onClose={() => setImporting(false)} />
      <AnewDialog chat={chat} open={startingAnew} onClose={() => setStartingAnew(false)} />
      <DeleteChatDialog chat={chat} open={deleting} onClose={() => setDeleting(false)} />
      <ClearDialog chat={chat} open={clearing} onClose={() => setClearing(false)} />
      <LeaveDialog chat={chat} open={leaving} onClose={() => setLeaving(false)} />
    </>
  )
  return { items, dialogs }
}

/** The menu of a chat. */
export function ChatMenu(props: ChatMenuProps) {
  const { items, dialogs } = useChatMenu(props)
  return (
    <>
      <Menu trigger={<IconButton label={t('More')} icon="menu" />}>{items}</Menu>
      {dialogs}
    </>
  )
}
