import { useContext } from 'react'
import { QueuedFiles } from '../files/Attachments'
import { LinkCard } from '../previews/LinkCard'
import { useSession, useStore } from '../state/context'
import { hasLostFiles } from '../state/outbox'
import { canPost } from '../state/rights'
import type { Queued } from '../state/state'
import { findMessage } from '../state/thread'
import { clockTime } from '../text/time'
import { InThread } from '../threads/Replies'
import { Icon } from '../ui/Icon'
import { OwnWords } from '../ui/OwnWords'
import { t } from '../words/words'
import { FailedHelp } from './FailedHelp'
import { ForwardedMark } from './ForwardedMark'
import { MessageText, lastDirection } from './MessageText'
import { useSummary } from './useSummary'

/** The message that a queued one replies to, unless that is the first of the open thread. */
function Quote({ chat, id }: { chat: string; id: string }) {
  const quoted = useStore(({ rooms: { [chat]: room } }) => (room === undefined ? null : findMessage(room, id) ?? room.quoted[id] ?? null))
  const summary = useSummary(quoted)
  if (useContext(InThread) === id) return null
  if (quoted === null) return <p className="quote quote-far">{t('In reply to an earlier message')}</p>
  return <p className="quote"><span className="visually-hidden">{t('In reply to')} </span><OwnWords isPreview className="quote-text">{summary}</OwnWords></p>
}

/** A message that the node has not stored yet. */
export function QueuedRow({ chat, item }: { chat: string; item: Queued }) {
  const session = useSession()
  const { problem } = item
  const isBarred = useStore(({ rooms: { [chat]: room } }) => room !== undefined && room.chat.phase !== 'lobby' && !canPost(room.chat, room.chat.me))
  const words = problem === undefined ? t('Waiting to send') : t('Not sent')
  const isLeaving = item.sending && item.files === undefined // a text is gone before the warning could be read
  const warns = item.volatile === true && problem === undefined && !isLeaving
  return (
    <article className={`message mine first last ${problem === undefined ? 'is-pending' : 'is-failed'}`} aria-label={`${t('You')}: ${item.text === '' ? words : item.text}`}>
      <div className="message-main">
        <div className="bubble">
          {item.forwarded === true && <ForwardedMark />}
          {item.replyTo !== undefined && <Quote chat={chat} id={item.replyTo} />}
          <QueuedFiles chat={chat} message={item.key} fixed={item.stored !== undefined} onEmpty={() => session.outbox.dropFiles(chat, item.key)} />
          <div className="said" dir={item.text === '' ? undefined : lastDirection(item)}>
            {item.preview !== undefined && <LinkCard preview={item.preview} />}
            {item.text !== '' && <MessageText text={item.text} />}
            <span className="meta">
              <time dateTime={item.at}>{clockTime(item.at)}</time>
              <span className={problem === undefined ? 'state state-pending' : 'state state-failed'} title={words}>
                <Icon name={problem === undefined ? 'clock' : 'failed'} />
                <span className="visually-hidden">{words}</span>
              </span>
            </span>
          </div>
        </div>
        {warns && <div className="failed-help" role="status"><p>{t('Keep this page open until this is sent. Your browser can’t store it.')}</p></div>}
        {problem !== undefined && (
          <FailedHelp
            problem={problem}
            text={item.text}
            onRetry={hasLostFiles(item) || isBarred ? undefined : () => session.outbox.retry(chat, item.key)}
            onDiscard={() => session.outbox.drop(chat, item.key)}
          />
        )}
      </div>
    </article>
  )
}
