import { QueuedFiles } from '../files/Attachments'
import { useSession, useStore } from '../shell/context'
import { hasLostFiles } from '../state/outbox'
import type { Queued } from '../state/state'
import { storedDraft } from '../state/storage'
import { clockTime } from '../text/time'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { FailedHelp } from './FailedHelp'
import { ForwardedMark } from './ForwardedMark'
import { MessageText, lastDirection } from './MessageText'

/** A message that the node has not stored yet. */
export function QueuedRow({ chat, item }: { chat: string; item: Queued }) {
  const session = useSession()
  const { problem } = item
  const draft = useStore((state) => state.rooms[chat]?.chat.desk.draft ?? '')
  /** Without its files the message is not sent, and a caption that the user has typed goes back to the field. */
  const cancel = () => {
    session.outbox.drop(chat, item.key)
    if (item.text !== '' && item.forwarded !== true) session.draft(chat, `${item.text}\n${storedDraft.get(chat) ?? draft}`.trim())
  }
  const words = problem === undefined ? t('Waiting to send') : t('Not sent')
  return (
    <article className={`message mine first last ${problem === undefined ? 'is-pending' : 'is-failed'}`} aria-label={`${t('You')}: ${item.text === '' ? words : item.text}`}>
      <div className="message-main">
        <div className="bubble">
          {item.forwarded === true && <ForwardedMark />}
          <QueuedFiles message={item.key} fixed={item.stored !== undefined} onEmpty={cancel} />
          <div className="said" dir={item.text === '' ? undefined : lastDirection(item)}>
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
        {problem !== undefined && (
          <FailedHelp
            problem={problem}
            text={item.text}
            onRetry={hasLostFiles(item) ? undefined : () => session.outbox.retry(chat, item.key)}
            onDiscard={() => session.outbox.drop(chat, item.key)}
          />
        )}
      </div>
    </article>
  )
}
