import { useSession } from '../shell/context'
import type { Queued } from '../state/state'
import { clockTime } from '../text/time'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { FailedHelp } from './FailedHelp'
import { MessageText, lastDirection } from './MessageText'

/** A message that the node has not stored yet. */
export function QueuedRow({ chat, item }: { chat: string; item: Queued }) {
  const session = useSession()
  const { problem } = item
  const words = problem === undefined ? t('Waiting to send') : t('Not sent')
  return (
    <article className={`message mine first last ${problem === undefined ? 'is-pending' : 'is-failed'}`} aria-label={`${t('You')}: ${item.text}`}>
      <div className="message-main">
        <div className="bubble">
          <div className="said" dir={lastDirection(item)}>
            <MessageText text={item.text} />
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
            onRetry={() => session.retrySend(chat, item.key)}
            onDiscard={() => session.store.dispatch({ type: 'dropped', chat, key: item.key })}
          />
        )}
      </div>
    </article>
  )
}
