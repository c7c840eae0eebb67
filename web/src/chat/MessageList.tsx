import { useCallback, useMemo, useRef, useState } from 'react'
import type { Message } from '../api/types'
import { ImportOffer } from '../imports/ImportOffer'
import { useSession } from '../state/context'
import { people } from '../state/people'
import { deliveryIn } from '../state/receipts'
import { type Room, type Thread, UNREAD_LIMIT, unreadOf } from '../state/state'
import { Button } from '../ui/Button'
import { later } from '../ui/later'
import { headingOf } from '../words/fromNode'
import { t } from '../words/words'
import { DateDialog } from './DateDialog'
import { FloatingDay } from './FloatingDay'
import { MessageRows } from './MessageRows'
import { PendingChanges } from './PendingChanges'
import { Mentioned } from './MessageText'
import { messageTouch } from './messageTouch'
import { NoMessages } from './NoMessages'
import { SkippedBar } from './SkippedBar'
import { spotsOf } from './spots'
import { useJumps } from './useJumps'
import { useMembers } from './useMembers'
import { useMessageActions } from './useMessageActions'
import { useMessageKeys } from './useMessageKeys'
import { useReading } from './useReading'
import { useRows } from './useRows'
import { useScroll } from './useScroll'

const FirstInvite = later(async () => (await import('./FirstInvite')).FirstInvite)

export interface MessageListProps {
  room: Room
  /** Set if the room has the messages of this thread in place of its own. */
  thread?: Thread
  names: Map<string, string>
  me: string
  onReply: (message: Message) => void
  onEdit: (message: Message) => void
  /** Whether the dialog for jumping to a date is open. */
  choosingDate: boolean
  onChooseDate: (open: boolean) => void
}

export function MessageList({ room, thread, names, me, onReply, onEdit, choosingDate, onChooseDate }: MessageListProps) {
  const session = useSession()
  const list = useRef<HTMLDivElement>(null)
  const members = useMembers(room.chat, me)
  const { rights, isMine } = members
  const { loaded, outbox } = room
  const { rows, listed, messages, hasOlder, hasNewer, onOlder, onNewer, loader, hasPast, importsProblem } = useRows(room, thread !== undefined, isMine)
  const { id, receipts, pending_receipts: pendingReceipts } = room.chat
  const others = useMemo(() => people({ members: room.chat.members }, me).filter((person) => !person.you), [room.chat.members, me])
  const deliveryOf = useCallback((message: Message) => deliveryIn(receipts, message, pendingReceipts), [receipts, pendingReceipts])
  const [kept] = useState(() => (thread === undefined ? spotsOf(session).kept.get(id) : undefined))
  const [first] = useState(thread === undefined ? kept : { message: thread.from })
  const scroll = useScroll({ list, rows, loaded, first, hasNewer, onOlder, onNewer })
  const { atEnd, span } = scroll
  const { toNewest, toMessage, toDay, toUnread, back } = useJumps(room, thread, scroll, kept, loader)
  const skipped = useReading({ room, scroll, inThread: thread !== undefined, toUnread })

  const actions = useMessageActions({ room, listed, names, me, rights, isMine, deliveryOf, onReply, onEdit })
  const { focused, ...handlers } = useMessageKeys({ list, messages, rights, actions, onEnd: () => void toNewest() })

  const unread = thread === undefined ? unreadOf(room) : 0
  const alone = thread === undefined && room.chat.phase === 'live' && others.length === 0 && room.chat.invited === undefined
  const isEndShown = !hasNewer && span.below === 0
  const isEmpty = loaded && !hasPast && room.messages.length + outbox.length === 0
  return (
    <Mentioned value={members.own}>
      <div className="messages-place" inert={thread === undefined && room.thread !== null}>
        {skipped && <SkippedBar unread={unread} onShow={toUnread} onRead={() => session.markRead(id)} />}
        <div
          ref={list}
          className="messages"
          role="log"
          aria-label={thread === undefined ? t('Messages') : t('Replies')}
          aria-live={atEnd ? 'polite' : 'off'}
          aria-busy={!loaded}
          tabIndex={0}
          data-region
          onScroll={scroll.moved}
          onClickCapture={scroll.clicked}
          onPointerDown={messageTouch({ messages, rights, actions })}
          {...handlers}
        >
          <div className="messages-top" />
          {importsProblem !== null && <p className="inline-problem" role="alert"><strong>{t('Imported chats are left out.')}</strong> {headingOf(importsProblem)}</p>}
          {alone && !hasPast && <FirstInvite chat={room.chat} />}
          {alone && !hasPast && <ImportOffer chat={room.chat} />}
          {(hasOlder || span.above > 0) && <p className="quiet">{t('Loading earlier messages…')}</p>}
          <MessageRows
            chat={id} rows={span.rows} messages={messages} members={members} names={names} me={me} deliveryOf={deliveryOf}
            focused={focused} selected={actions.selected} onAction={actions.act} onJump={toMessage} onChooseDate={onChooseDate}
          />
          {thread === undefined && isEndShown && <PendingChanges chat={room.chat} names={names} />}
          {alone && hasPast && isEndShown && <FirstInvite chat={room.chat} />}
          {isEmpty && !alone && <NoMessages chat={room.chat} />}
        </div>
        <FloatingDay list={list} rows={rows} />
        {back !== null && (
          <Button className="way-back" icon="back" aria-label={t('Back to where you were')} onClick={() => { list.current?.focus({ preventScroll: true }); back() }}>{t('Back')}</Button>
        )}
        {!atEnd && (
          <Button className="to-newest" icon="down" onClick={() => void toNewest()}>
            {unread >= UNREAD_LIMIT ? t('Many new') : unread > 0 ? t('{n} new', { n: unread }) : t('Latest messages')}
          </Button>
        )}
        {actions.dialogs}
        <DateDialog open={choosingDate} onClose={() => onChooseDate(false)} onChoose={(day) => void toDay(day)} />
      </div>
    </Mentioned>
  )
}
