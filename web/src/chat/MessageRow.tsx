import { memo, type MouseEvent, useContext, useState } from 'react'
import type { Message } from '../api/types'
import { ImportedMark } from '../imports/ImportedMark'
import { FaceButton, Partner, PersonLink } from '../members/PersonLink'
import { StarSign } from '../stars/Star'
import type { Delivery } from '../state/receipts'
import type { Rights } from '../state/rights'
import { displayName } from '../text/namesakes'
import { clockTime, fullTime, timeLeft } from '../text/time'
import { useToday } from '../text/today'
import { InThread, Replies } from '../threads/Replies'
import { Avatar, useHue } from '../ui/Avatar'
import { IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { OwnWords } from '../ui/OwnWords'
import { t } from '../words/words'
import { FailedHelp } from './FailedHelp'
import { ForwardedMark } from './ForwardedMark'
import { MessageBody, placeholderFor } from './MessageBody'
import { MessageState } from './MessageState'
import { lastDirection } from './MessageText'
import { Poll } from './Poll'
import { Reactions } from './Reactions'
import { useQuoted } from './useQuoted'
import { useSummary } from './useSummary'

/** The author of an imported line that names none. */
const NOBODY = '?'

/** What the user can do with a message. */
export type MessageAction = 'reply' | 'react' | 'menu' | 'edit' | 'delete' | 'deleteHere' | 'select' | 'resend' | 'state'

interface MessageRowProps {
  message: Message
  quoted: Message | null
  /** The delivery of the user's own message. Plain values, so that only changed rows render again. */
  delivered: number
  others: number
  read: boolean
  /** The author's account, which decides the colour of the avatar. */
  account: string
  names: Map<string, string>
  me: string
  mine: boolean
  first: boolean
  last: boolean
  rights: Rights
  /** Whether the focus is in this message. Tab only reaches the buttons of that one. */
  focused: boolean
  /** Whether this message is selected; null while the user is not selecting messages. */
  selected: boolean | null
  onAction: (action: MessageAction, message: Message, anchor: HTMLElement) => void
  onJump: (id: string) => void
}

function Quote({ message, quoted, names, onJump }: Pick<MessageRowProps, 'message' | 'quoted' | 'names' | 'onJump'>) {
  const { chat, reply_to: id = '' } = message
  useQuoted(chat, id, quoted)
  const root = useContext(InThread)
  const summary = useSummary(quoted)
  if (id === '' || id === root) return null
  const jump = () => onJump(quoted?.id ?? id)
  if (quoted === null) return <button type="button" className="quote quote-far" onClick={jump}>{t('In reply to an earlier message')}</button>
  return (
    <button type="button" className="quote" onClick={jump}>
      <span className="visually-hidden">{t('In reply to')} </span>
      <span className="quote-author"><Name>{displayName(names, quoted.author)}</Name><ImportedMark of={quoted} /></span>
      <OwnWords isPreview className="quote-text">{summary}</OwnWords>
    </button>
  )
}

/** Describes a message in one sentence for screen readers. */
function accessibleLabel(message: Message, name: string, summary: string): string {
  const failed = message.state === 'failed' ? `, ${t('Not sent')}` : ''
  const edited = message.edited_at === undefined ? '' : `, ${t('edited')}`
  const imported = message.imported === undefined ? '' : `, ${t('Imported')}`
  const doubtful = message.imported?.doubtful === true ? `, ${t('perhaps a notice')}` : ''
  const forwarded = message.forwarded === true ? `, ${t('Forwarded')}` : ''
  return `${name}${imported}${doubtful}, ${clockTime(message.sent_at)}${failed}${edited}${forwarded}: ${summary}`
}

/** When a message was sent and edited, and when it disappears. The remaining time is updated when the pointer enters. */
function Times({ message }: { message: Message }) {
  const [now, setNow] = useState(Date.now)
  const left = message.expires_at === undefined || message.deleted === true ? '' : timeLeft(message.expires_at, now)
  const disappears = left === '' ? '' : t('Disappears in {time}', { time: left })
  return (
    <>
      {disappears !== '' && <span className="timer" title={disappears}><Icon name="hourglass" /></span>}
      {message.edited_at !== undefined && <span className="edited" title={t('Edited {time}', { time: fullTime(message.edited_at) })}>{t('edited')}</span>}
      {message.state_missing === true && <span className="edited" title={t('Changes from while you were not in the chat may be missing.')}>{t('may be outdated')}</span>}
      {message.imported?.doubtful === true && <span className="edited">{t('perhaps a notice')}</span>}
      {message.imported?.edited === true && <span className="edited">{t('edited')}</span>}
      <time dateTime={message.sent_at} title={`${fullTime(message.sent_at)}\n${disappears}`.trim()} onPointerEnter={() => setNow(Date.now())}>{clockTime(message.sent_at)}</time>
      {disappears !== '' && <span className="visually-hidden">, {disappears}</span>}
    </>
  )
}

/**
 * The buttons beside a message. Only the menu button is always in the DOM: hundreds of messages would have thousands of
 * buttons.
 */
function Tools({ message, rights, focused, hovered, name, onAction }: Pick<MessageRowProps, 'message' | 'rights' | 'focused' | 'onAction'> & { name: string; hovered: boolean }) {
  const tabIndex = focused ? 0 : -1
  const near = focused || hovered
  return (
    <div className="message-tools" role="group" aria-label={t('Actions for {name}’s message', { name })}>
      {near && rights.react && (
        <IconButton label={t('React')} keys="+" icon="smile" tabIndex={tabIndex} aria-haspopup="dialog" onClick={(event) => onAction('react', message, event.currentTarget)} />
      )}
      {near && rights.reply && <IconButton label={t('Reply to {name}', { name })} keys="R" icon="reply" tabIndex={tabIndex} onClick={(event) => onAction('reply', message, event.currentTarget)} />}
      <IconButton label={t('Message menu')} keys="M" icon="menu" tabIndex={tabIndex} aria-haspopup="menu" onClick={(event) => onAction('menu', message, event.currentTarget)} />
    </div>
  )
}

/** The row takes its clicks. */
function SelectBox({ selected }: { selected: boolean }) {
  return <button type="button" role="checkbox" aria-checked={selected} aria-label={t('Select')} className="select-box">{selected && <Icon name="check" />}</button>
}

export const MessageRow = memo(function MessageRow(props: MessageRowProps) {
  const { message, quoted, delivered, others, read, account, names, me, mine, first, last, rights, selected, onAction, onJump } = props
  const delivery: Delivery = { delivered, others, read }
  const [hovered, setHovered] = useState(false)
  useToday()
  const name = displayName(names, message.author)
  const summary = useSummary(message)
  const author = { account, name: message.author.name }
  const isSigned = message.imported === undefined
  const hue = useHue(account)
  const isDoubtful = message.imported?.doubtful === true
  const hasAuthor = !isDoubtful || message.author.name !== NOBODY
  const named = useContext(Partner) !== account && !mine && hasAuthor
  const textless = placeholderFor(message) !== null ? ' is-textless' : ''
  const select = (event: MouseEvent<HTMLElement>) => {
    event.stopPropagation() // a link or a picture in it does not open
    event.preventDefault()
    onAction('select', message, event.currentTarget)
  }
  const face = isSigned ? <FaceButton person={author} name={name} tab={props.focused && !first} /> : <Avatar account={account} name={name} />
  const shape = `${mine ? 'mine' : 'theirs'}${first ? ' first' : ''}${last ? ' last' : ''} is-${message.state}${textless}${isDoubtful ? ' is-doubtful' : ''}${selected === true ? ' is-selected' : ''}`
  return (
    <article
      className={`message ${shape}`} data-message={message.id} data-position={message.position ?? undefined} tabIndex={-1}
      aria-label={accessibleLabel(message, mine ? t('You') : name, summary)} onPointerEnter={() => setHovered(true)}
      onClickCapture={selected === null ? undefined : select}
      // On a touch screen the pointer leaves right away, and the buttons have to stay.
      onPointerLeave={(event) => event.pointerType !== 'touch' && setHovered(false)}
    >
      {hovered && <Icon name="reply" className="swipe-sign" />}
      {selected !== null && <SelectBox selected={selected} />}
      {named && <span className="message-face">{last && face}</span>}
      <div className="message-main">
        {first && named && <p className={`message-author hue-${hue}`}><PersonLink person={isSigned ? author : { name }} tab={props.focused}><Name>{name}</Name></PersonLink></p>}
        <div className="bubble-line">
          <div className="bubble">
            {message.forwarded === true && <ForwardedMark />}
            <Quote message={message} quoted={quoted} names={names} onJump={onJump} />
            <div className="said" dir={message.text === '' || message.call !== undefined || textless !== '' ? undefined : lastDirection(message)}>
              <MessageBody message={message} />
              <span className="meta">
                <StarSign message={message} />
                <Times message={message} />
                <ImportedMark of={message} />
                {mine && isSigned && message.deleted !== true && <MessageState message={message} delivery={delivery} onOpen={(button) => onAction('state', message, button)} />}
              </span>
            </div>
            <Poll message={message} open={rights.react} />
          </div>
          {selected === null && message.deleted !== true && <Tools {...props} name={name} hovered={hovered} />}
        </div>
        <Reactions message={message} names={names} me={me} open={rights.react} />
        <Replies message={message} />
        {mine && message.state === 'failed' && (
          <FailedHelp problem={message.problem} text={message.text} onRetry={rights.resend ? (button) => onAction('resend', message, button) : undefined} />
        )}
      </div>
    </article>
  )
})
