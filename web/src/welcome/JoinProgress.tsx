import { useRef } from 'react'
import type { Join, JoinState } from '../api/types'
import { Question, useUnasked } from '../mailbox/Question'
import { useJoinSign } from '../mailbox/useJoinSign'
import { keepsList } from '../server/trust'
import { cancelJoin, hasFailed } from '../state/joining'
import { needsConsent } from '../state/mailbox'
import { useCan, useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { later } from '../ui/later'
import { awaitedBy, detailOf, fromNode, titleOf } from '../words/fromNode'
import { t, type Text } from '../words/words'
import { JoinNotice } from './JoinNotice'

const LostDevices = later(async () => (await import('./LostDevices')).LostDevices)

const STEPS = ['connecting', 'knocking', 'waiting', 'joined'] as const

const STATES: Record<JoinState, { title: Text; detail: Text | null }> = {
  connecting: { title: 'Connecting…', detail: 'Looking for a member who is online.' },
  knocking: { title: 'Asking to join…', detail: 'Waiting for a member to let you in.' },
  waiting: { title: 'Almost there', detail: 'You’ll be in the chat in a moment.' },
  joined: { title: 'You’re in', detail: null },
  refused: { title: 'You weren’t let in', detail: 'Your request was declined, or the invite link no longer works.' },
  failed: { title: 'That didn’t work', detail: null },
}

function Code({ code }: { code: string }) {
  return (
    <div className="code-card">
      <span>{t('The member who lets you in should see this code')}</span>
      <strong className="code">{code.slice(0, 3)} {code.slice(3)}</strong>
    </div>
  )
}

function Addresses({ join }: { join: Join }) {
  const { tried } = join
  if (!useCan('connections') || tried.length === 0) return null
  return (
    <details className="join-addresses">
      <summary>{t('Addresses tried')}</summary>
      <ul className="tried">
        {tried.map((attempt) => (
          <li key={attempt.address}>
            <code>{attempt.address}</code>
            <span>{attempt.result === '' ? t('trying…') : fromNode(attempt.result, attempt.coded_result)}</span>
          </li>
        ))}
      </ul>
    </details>
  )
}

/** Says what the server of a link does. A browser member has read that at the entrance. */
function ServerNote({ join }: { join: Join }) {
  if (!useCan('connections') || join.own_mailbox !== true) return null
  return <p className="hint">{t('Messages travel, encrypted, through this chat’s own server, which sees your IP address, and when and how much is sent.')} {keepsList()}</p>
}

/** Shows the progress of joining a chat. */
export function JoinProgress({ join }: { join: Join }) {
  const session = useSession()
  const over = hasFailed(join)
  const at = STEPS.findIndex((step) => step === join.state)
  const { title, detail } = STATES[join.state]
  const waiting = (join.state === 'waiting' || join.problem?.code === 'unreachable') && !over && join.waits_for ? t('Waiting for {name} to come online.', { name: awaitedBy(join) }) : null
  const asks = useUnasked() && needsConsent(join) && !over
  const { mailed, isEarly } = useJoinSign(join)
  const mailedTitle = isEarly ? t('Asking to join…') : t('Your request is in the mailbox')
  const mailedDetail = isEarly ? t('Waiting for a member to let you in.') : mailed
  const leaveButton = useRef<HTMLButtonElement>(null)
  const leave = () => {
    session.stopFollowingJoin()
    if (over && join.mailbox === true) cancelJoin(session, join.join)
    if (!over) session.toast(t('Still trying to join'), mailed ?? t('The chat appears by itself when enough members are online, also after a restart.'))
  }
  return (
    <div className="stack join">
      <div role="status" className="join-state">
        <span className={over ? 'join-sign join-over' : 'join-sign'} aria-hidden="true">
          {over ? <Icon name="failed" /> : <span className="ripple" />}
        </span>
        <div>
          <strong>{mailed === null ? join.problem === undefined ? t(title) : titleOf(join.problem) : mailedTitle}</strong>
          <p className="hint">{mailedDetail ?? (join.unanswered === true || join.unreachable === true ? null : waiting) ?? (join.problem && detailOf(join.problem)) ?? (detail === null ? '' : t(detail))}</p>
        </div>
      </div>
      {!over && (
        <ol className="steps" aria-hidden="true">
          {STEPS.map((step, place) => <li key={step} className={place <= at ? 'step-done' : ''} />)}
        </ol>
      )}
      {asks && <Question takesFocus onAnswer={() => leaveButton.current?.focus()} />}
      {join.state === 'knocking' && join.code !== undefined && join.code !== '' && <Code code={join.code} />}
      {join.awaited_devices !== undefined && <LostDevices awaited={join.awaited_devices} />}
      {!over && <ServerNote join={join} />}
      <JoinNotice joins={[join]} />
      <Addresses join={join} />
      <div className="join-buttons">
        <Button ref={leaveButton} onClick={leave}>{over ? t('Back') : t('Continue in the background')}</Button>
        {!over && join.join !== '' && <Button look="quiet" onClick={() => cancelJoin(session, join.join)}>{t('Cancel')}</Button>}
      </div>
    </div>
  )
}
