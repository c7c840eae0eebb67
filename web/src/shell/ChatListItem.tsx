import { memo, type MouseEvent, useState } from 'react'
import type { Chat } from '../api/types'
import { useCalls } from '../calls/useCalls'
import { ChatFace } from '../chat/ChatFace'
import { useChatMenu } from '../chat/ChatMenu'
import { whyOver } from '../chat/over'
import { useSummary } from '../chat/useSummary'
import { headcount, presence } from '../members/presence'
import { ScheduledSign } from '../scheduled/ScheduledLine'
import { hasDisappeared } from '../state/gone'
import { isGroup, partnerOf } from '../state/partner'
import { isOwn, people } from '../state/people'
import { isMuted, ownDevice, type Room, unreadOf } from '../state/state'
import { storedDraft } from '../state/storage'
import { harmlessName } from '../text/harmless'
import { displayName } from '../text/namesakes'
import { formatUnread, listTime } from '../text/time'
import { plainDraft } from '../text/plain'
import { useToday } from '../text/today'
import { followFinger } from '../ui/gesture'
import { Icon } from '../ui/Icon'
import { type Anchor, AnchoredMenu } from '../ui/Menu'
import { OwnWords } from '../ui/OwnWords'
import { useLastValue } from '../ui/useLastValue'
import { tRich, t } from '../words/words'
import { useNames, useSession, useStore, useChatTitle } from '../state/context'
import { isPhoneChat } from '../state/host'
import { useHasLinks, useIsConnected } from '../state/presence'

/** The statuses in which the user's last message has yet to leave this device. */
const UNSENT: ReadonlySet<string | undefined> = new Set(['unsent', 'posting', 'awaits_member'])

/** Whether the user's last message needs this device again. The invited can otherwise read it at their first visit. */
const hasUnsent = ({ status }: Chat) => UNSENT.has(status?.cause) || status?.come_back === true

function usePresence(chat: Chat, me: string): string {
  const isConnected = useIsConnected(chat)
  const canConnect = useHasLinks(chat)
  const all = people(chat, me)
  if (chat.phase === 'left' || chat.phase === 'removed') return whyOver(chat)
  if (chat.notes === true) return t('Only you')
  if (!isConnected) return t('Not connected')
  if (!canConnect && all.length > 1) return headcount(chat)
  if (partnerOf(chat) !== undefined) {
    const other = all.find((person) => !person.you)
    return other === undefined ? t('invited') : presence(other, isPhoneChat(chat))
  }
  if (all.length === 1) return isGroup(chat) ? t('Just you so far') : t('Nobody else is here')
  const here = all.filter((person) => person.online).length
  return chat.phase === 'lobby' ? t('Not started · {n} online', { n: here }) : t('{here} of {n} online', { here, n: all.length })
}

function Preview({ room, names, me, selected }: ChatListItemProps & { names: Map<string, string>; me: string }) {
  const { chat, last } = room
  const here = usePresence(chat, me)
  const summary = useSummary(last)
  const waiting = room.outbox.findLast((item) => item.echo === undefined && (item.problem === undefined || Date.parse(item.at) >= room.lastActivity))
  const [knock] = chat.knocks ?? []
  if (knock !== undefined) return <span>{tRich('{name} wants to join', { name: <bdi>{harmlessName(knock.name)}</bdi> })}</span>
  const you = chat.notes !== true && <><span>{t('You')}:</span> </>
  if (waiting?.problem !== undefined && waiting.text === '') return <span>{t('Not sent')}</span>
  if (waiting?.problem !== undefined) return <><span>{t('Not sent')}:</span> <OwnWords isPreview>{plainDraft(waiting.text)}</OwnWords></>
  const draft = (storedDraft.get(chat.id) ?? chat.desk.draft ?? '').trim()
  const showsDraft = draft !== '' && !selected && chat.phase === 'live' && unreadOf(room) === 0
  if (showsDraft) return <><span className="list-draft">{t('Draft')}:</span> <OwnWords isPreview>{plainDraft(draft)}</OwnWords></>
  if (waiting !== undefined) return <>{you}<OwnWords isPreview>{waiting.text === '' ? t('Waiting to send') : plainDraft(waiting.text)}</OwnWords></>
  if (last === null || hasDisappeared(last, Date.now()) || chat.phase !== 'live') return <span>{here}</span>
  const author = isOwn(chat, me, last) ? you : isGroup(chat) && <><span><bdi>{displayName(names, last.author)}</bdi>:</span> </>
  return <>{author}<OwnWords isPreview>{summary}</OwnWords></>
}

function UnreadBadge({ count, quiet }: { count: number; quiet: boolean }) {
  return (
    <span className={quiet ? 'badge badge-quiet' : 'badge'}>
      {formatUnread(count)}
      <span className="visually-hidden"> {t('unread')}</span>
    </span>
  )
}

/** The row whose menu is open, and where. */
interface Held {
  row: HTMLElement
  at: Anchor
}

/** The chat's menu, after a right click, a long press or the menu key. */
function HeldMenu({ chat, title, held, onClose }: { chat: Chat; title: string; held: Held | null; onClose: () => void }) {
  const { items, dialogs } = useChatMenu({ chat })
  const last = useLastValue(held)
  return (
    <>
      <AnchoredMenu open={held !== null} anchor={last?.at ?? null} back={last?.row ?? null} onClose={onClose}>
        <p className="menu-title" aria-hidden="true"><bdi>{title}</bdi></p>
        {items}
      </AnchoredMenu>
      {dialogs}
    </>
  )
}

interface ChatListItemProps {
  room: Room
  selected: boolean
}

/** One chat in the list, with a preview and its unread messages. */
export const ChatListItem = memo(function ChatListItem({ room, selected }: ChatListItemProps) {
  const session = useSession()
  const node = useStore((state) => state.node)
  const names = useNames(room.chat)
  const me = ownDevice(room.chat, node)
  const unread = unreadOf(room)
  const { chat } = room
  const over = chat.phase === 'left' || chat.phase === 'removed'
  const title = useChatTitle(chat)
  const here = usePresence(chat, me)
  useToday()
  const pinned = chat.desk.pinned === true
  const muted = isMuted(chat.desk)
  const hasCall = useCalls(({ views }) => views.goingOn(chat.id) !== undefined)
  const isUnsent = hasUnsent(chat)
  const [held, setHeld] = useState<Held | null>(null)
  const wasHeld = useLastValue(held) !== null
  const openMenu = (event: MouseEvent<HTMLElement>) => {
    if (event.defaultPrevented) return // a long press, which followFinger has taken
    event.preventDefault()
    const { currentTarget: row, clientX, clientY, button } = event
    setHeld({ row, at: button === 2 ? { getBoundingClientRect: () => new DOMRect(clientX, clientY) } : row })
  }
  return (
    <li>
      <button
        type="button"
        className={`list-item ${over ? 'list-over' : ''}`}
        aria-current={selected ? 'page' : undefined}
        onClick={() => session.select(chat.id)}
        onPointerDown={({ nativeEvent, currentTarget }) => followFinger(nativeEvent, currentTarget, { onHold: () => setHeld({ row: currentTarget, at: currentTarget }) })}
        onContextMenu={openMenu}
      >
        <ChatFace chat={chat} />
        <span className="list-words">
          <span className="list-line">
            <span className="list-title"><bdi>{title}</bdi></span>
            {hasCall && <Icon name="call" className="list-sign" />}
            {pinned && <Icon name="pin" className="list-sign" />}
            {muted && <Icon name="mute" className="list-sign" />}
            {room.last !== null && !over && <span className="list-time">{listTime(room.last.sent_at, Date.now())}</span>}
          </span>
          <span className="list-line">
            <span className="list-preview"><Preview room={room} names={names} me={me} selected={selected} /></span>
            {isUnsent && <Icon name="clock" className="list-sign" />}
            {chat.desk.scheduled !== undefined && <ScheduledSign chat={chat} />}
            {chat.request !== undefined && <span className="tag">{t('Request')}</span>}
            {chat.blocked === true && <span className="tag">{t('blocked')}</span>}
            {unread > 0 && chat.desk.mentioned === true && <span className="badge badge-mention" role="img" aria-label={t('You were mentioned')}>@</span>}
            {unread > 0 && <UnreadBadge count={unread} quiet={muted} />}
            {unread === 0 && chat.desk.marked_unread === true && <span className={`badge badge-mark ${muted ? 'badge-quiet' : ''}`} role="img" aria-label={t('marked as unread')} />}
          </span>
          <span className="visually-hidden">
            {here}{isUnsent && `, ${t('Not sent')}`}{hasCall && `, ${t('Ongoing call')}`}{pinned && `, ${t('pinned')}`}{muted && `, ${t('muted')}`}
          </span>
        </span>
      </button>
      {wasHeld && <HeldMenu chat={chat} title={title} held={held} onClose={() => setHeld(null)} />}
    </li>
  )
})
