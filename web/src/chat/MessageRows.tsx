import { memo } from 'react'
import type { Message } from '../api/types'
import { HostLine } from '../host/HostLine'
import { type Delivery, NO_DELIVERY } from '../state/receipts'
import type { Row } from '../state/timeline'
import { dayName } from '../text/time'
import { Boundary } from '../ui/Boundary'
import { later } from '../ui/later'
import { t } from '../words/words'
import { ChangeLine } from './ChangeLine'
import { MessageRow } from './MessageRow'
import { NoticeLine } from './NoticeLine'
import { QueuedRow } from './QueuedRow'
import type { MessageAction } from './MessageRow'
import type { MembersView } from './useMembers'

interface MessageRowsProps {
  chat: string
  rows: readonly Row[]
  messages: ReadonlyMap<string, Message>
  members: MembersView
  names: Map<string, string>
  me: string
  deliveryOf: (message: Message) => Delivery
  /** The id of the message that has the focus. */
  focused: string | null
  /** The ids of the selected messages; null while the user is not selecting messages. */
  selected: ReadonlySet<string> | null
  onAction: (action: MessageAction, message: Message, anchor: HTMLElement) => void
  onJump: (id: string) => void
  /** Opens or closes the dialog for jumping to a date. */
  onChooseDate: (open: boolean) => void
}

const ImportLine = later(async () => (await import('../imports/ImportLine')).ImportLine)
const SharedLine = later(async () => (await import('../imports/SharedLine')).SharedLine)

/**
 * The rows of the message list. There are hundreds, so all values here stay the same objects until they change: somebody who
 * types, or a draft, does not render them again.
 */
export const MessageRows = memo(function MessageRows(props: MessageRowsProps) {
  const { chat, rows, messages, members, names, me, deliveryOf, focused, selected, onAction, onJump, onChooseDate } = props
  return rows.map((row) => {
    switch (row.kind) {
      case 'day':
        return (
          <h2 key={row.key} className="day">
            <button type="button" title={t('Jump to a date')} onClick={() => onChooseDate(true)}>{dayName(row.time, Date.now())}</button>
          </h2>
        )
      case 'new':
        return <p key={row.key} className="new-line"><span>{t('New')}</span></p>
      case 'gap':
        return <p key={row.key} className="quiet">{t('Messages from before you joined are missing here. They were not shared with you.')}</p>
      case 'notice':
        return <NoticeLine key={row.key} notice={row.notice} />
      case 'change':
        return <ChangeLine key={row.key} change={row.change} names={names} />
      case 'host':
        return <HostLine key={row.key} chat={chat} change={row.change} names={names} />
      case 'import':
        return <ImportLine key={row.key} chat={chat} past={row.import} />
      case 'shared':
        return <SharedLine key={row.key} message={row.message} />
      case 'queued':
        return <QueuedRow key={row.key} chat={chat} item={row.item} />
      case 'message': {
        const { message } = row
        const mine = members.isMine(message)
        return (
          <Boundary key={row.key}>
            <MessageRow
              message={message}
              quoted={messages.get(message.reply_to ?? '') ?? null}
              {...(mine ? deliveryOf(message) : NO_DELIVERY)}
              account={members.account(message)}
              names={names}
              me={me}
              mine={mine}
              first={row.first}
              last={row.last}
              rights={members.rights(message)}
              focused={focused === message.id}
              selected={selected === null ? null : selected.has(message.id)}
              onAction={onAction}
              onJump={onJump}
            />
          </Boundary>
        )
      }
    }
  })
})
