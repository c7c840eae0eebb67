import { useMemo, useState } from 'react'
import { FolderRow } from '../folders/FolderRow'
import { chosenFolder, inFolder, shownFolder } from '../folders/folders'
import { openedOffer } from '../state/offered'
import { looksUnread, sortedRooms, unarchivedRooms } from '../state/state'
import { formatNumber } from '../text/time'
import { Button, IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { later, soon } from '../ui/later'
import { Logo } from '../ui/Logo'
import { isWebapp } from '../webapp/site'
import { t } from '../words/words'
import { ChatListItem } from './ChatListItem'
import { useStore } from '../state/context'
import { ListSearch } from './ListSearch'
import { UserMenu } from './UserMenu'
import type { DialogName } from './useShortcuts'

const Returning = soon(async () => (await import('../welcome/Returning')).Returning)
const ListStaleness = soon(async () => (await import('../mailbox/Staleness')).ListStaleness)
const OfferedChats = later(async () => (await import('./OfferedChats')).OfferedChats)
const OpenedOffer = later(async () => (await import('./OfferedChats')).OpenedOffer)
const WaitingJoins = soon(async () => (await import('../welcome/WaitingJoins')).WaitingJoins)

export function ChatList({ focusCount, onOpen }: { focusCount: number; onOpen: (dialog: DialogName) => void }) {
  const rooms = useStore((state) => state.rooms)
  const selected = useStore((state) => state.selected)
  const isRejoining = useStore((state) => state.returning.length > 0)
  const hasJoins = useStore((state) => state.joins.length > 0)
  const offer = openedOffer.useValue()
  const mayBeStale = isWebapp() || Object.values(rooms).some(({ chat }) => chat.mail !== undefined)
  const [showArchived, setShowArchived] = useState(false)
  const chosen = chosenFolder.useValue()
  const folder = useMemo(() => shownFolder(rooms, chosen), [rooms, chosen])
  const archived = inFolder(Object.values(rooms), folder).filter((room) => room.chat.desk.archived === true)
  const unread = archived.filter(looksUnread).length
  const shown = useMemo(() => inFolder(showArchived ? sortedRooms(rooms) : unarchivedRooms({ rooms, selected }), folder), [rooms, selected, showArchived, folder])
  return (
    <nav className="list" aria-label={t('Chats')} data-region tabIndex={-1}>
      <header className="list-head">
        <Logo />
        <span className="list-brand">DeMes {mayBeStale && <ListStaleness />}</span>
        <IconButton label={t('Start or join a chat')} keys="Alt+N" icon="plus" onClick={() => onOpen('new')} />
      </header>
      <ListSearch focusCount={focusCount}>
        <FolderRow shown={folder} />
        <ul className="list-chats">
          {hasJoins && <OfferedChats />}
          {shown.map((room) => <ChatListItem key={room.chat.id} room={room} selected={room.chat.id === selected} />)}
          {(isRejoining || hasJoins) && <li className="list-joins"><Returning isInList /><WaitingJoins isInList /></li>}
          {archived.length > 0 && (
            <li>
              <Button look="quiet" className="list-archive" aria-expanded={showArchived} onClick={() => setShowArchived(!showArchived)}>
                <Icon name="archive" /> {t('Archived ({n})', { n: archived.length })}
                {unread > 0 && <span className="badge badge-quiet">{formatNumber(unread)}<span className="visually-hidden"> {t('unread')}</span></span>}
              </Button>
            </li>
          )}
        </ul>
      </ListSearch>
      {offer !== null && <OpenedOffer key={offer} chat={offer} />}
      <UserMenu onOpen={onOpen} />
    </nav>
  )
}
