import { RevokedHere, RevokedMembers } from '../account/Revoked'
import type { Chat, Progress } from '../api/types'
import { isHostStalled } from '../state/host'
import { Icon } from '../ui/Icon'
import { UpdateLink } from '../ui/ProjectLink'
import { detailOf, headingOf } from '../words/fromNode'
import { soon } from '../ui/later'
import { t } from '../words/words'
import { DissentLine, OrderNoticeLine } from './DissentLine'

const RequestBanner = soon(async () => (await import('./RequestBanner')).RequestBanner)
const StaleCopy = soon(async () => (await import('./StaleCopy')).StaleCopy)

/** The progress of loading earlier messages. It is not announced, because it changes often. */
function History({ history }: { history: Progress }) {
  const progress = t('{done} of {total}', { done: history.done, total: history.total })
  return (
    <div className="banner banner-progress" aria-live="off">
      <Icon name="down" />
      <p>{t('Loading earlier messages…')} {progress}</p>
      <progress className="meter" max={history.total} value={history.done} aria-label={`${t('Earlier messages')}: ${progress}`} />
    </div>
  )
}

/** The progress of getting messages from other members that this device cannot decrypt. */
function Recovery({ missing }: { missing: Progress | undefined }) {
  if (missing === undefined || missing.total === 0) return null
  const progress = t('{done} of {total} messages recovered from other members', { done: missing.done, total: missing.total })
  return (
    <div className="stack-small">
      <progress className="meter" max={missing.total} value={missing.done} aria-label={progress} />
      <p className="hint">{progress}</p>
    </div>
  )
}

/** Problems and progress of a chat. */
export function Banners({ chat }: { chat: Chat }) {
  const live = chat.phase === 'live'
  const { problem } = chat
  // Otherwise another line says what the keys wait for.
  const keysAreComing = chat.apart === undefined && !isHostStalled(chat)
  return (
    <div role="status" className="banners">
      {chat.request !== undefined && <RequestBanner chat={chat} by={chat.request} />}
      {problem !== undefined && (
        <div className={problem.code === 'restored' ? 'banner' : 'banner banner-bad'}>
          <Icon name={problem.code === 'restored' ? 'info' : 'failed'} />
          {problem.code === 'stale-copy' ? (
            <StaleCopy problem={problem} />
          ) : problem.code === 'device-revoked' ? (
            <RevokedHere />
          ) : problem.code === 'needs-update' ? (
            <p>
              <strong>{t('Update DeMes to go on in this chat.')}</strong> {t('The other members use a newer version. Your messages are kept, and you catch up after the update.')}{' '}
              <UpdateLink />
            </p>
          ) : (
            <p><strong>{headingOf(problem)}</strong> {detailOf(problem)}</p>
          )}
        </div>
      )}
      {live && <RevokedMembers chat={chat} />}
      {live && <DissentLine chat={chat} />}
      {live && <OrderNoticeLine chat={chat} />}
      {live && chat.keys.state === 'lost' && keysAreComing && (
        <div className="banner banner-warn">
          <Icon name="lock" />
          <div className="banner-words">
            <p><strong>{t('Reconnecting to this chat…')}</strong> {t('You can read and write again as soon as another member is online. What you write now will be sent then.')}</p>
            <Recovery missing={chat.keys.missing} />
          </div>
        </div>
      )}
      {live && chat.catching_up !== undefined && (
        <div className="banner banner-progress">
          <Icon name="down" />
          <p>{t('Catching up')}: {t('{done} of {total}', { done: chat.catching_up.done, total: chat.catching_up.total })}</p>
          <progress className="meter" max={chat.catching_up.total} value={chat.catching_up.done} aria-label={t('Catching up')} />
        </div>
      )}
      {live && chat.history !== undefined && <History history={chat.history} />}
    </div>
  )
}
