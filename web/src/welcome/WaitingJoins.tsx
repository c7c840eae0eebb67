import type { Join } from '../api/types'
import { Question, useUnasked } from '../mailbox/Question'
import { useJoinSign } from '../mailbox/useJoinSign'
import { cancelJoin, hasFailed } from '../state/joining'
import { needsConsent } from '../state/mailbox'
import { isOffered } from '../state/offered'
import { harmlessName } from '../text/harmless'
import { formatDate } from '../text/time'
import { Button } from '../ui/Button'
import { awaitedBy, problemText } from '../words/fromNode'
import { t, tRich } from '../words/words'
import { useSession, useStore } from '../state/context'
import { canNotifyOf, JoinNotice } from './JoinNotice'
import { LostDevices } from './LostDevices'

export function progressOf(join: Join): string {
  const { state, code, problem, unreachable, waits_for: names } = join
  if (state === 'knocking') return `${t('Waiting for a member to let you in.')} ${code ? t('code {code}', { code }) : ''}`
  const isOnlyAbsent = unreachable !== true && (problem === undefined || problem.code === 'unreachable')
  if (names && isOnlyAbsent) return t('Waiting for {name} to come online.', { name: awaitedBy(join) })
  return problem === undefined ? t('Looking for a member who is online.') : problemText(problem)
}

function Title({ join: { invited_by: name } }: { join: Join }) {
  return <span className="list-title">{name ? tRich('Invitation from {name}', { name: <bdi>{harmlessName(name)}</bdi> }) : t('Join a chat')}</span>
}

function FailedJoin({ join }: { join: Join }) {
  const session = useSession()
  const { problem } = join
  return (
    <li className="returning">
      <Title join={join} />
      {problem !== undefined && <span className="hint" role="alert">{problemText(problem)}</span>}
      <Button look="quiet" onClick={() => cancelJoin(session, join.join)}>{t('Dismiss')}</Button>
    </li>
  )
}

function WaitingJoin({ join }: { join: Join }) {
  const session = useSession()
  const { expires_at: until } = join
  const { mailed, isEarly } = useJoinSign(join) // it has the deadline
  return (
    <li className="returning">
      <Title join={join} />
      <span className="hint" role="status">{isEarly ? t('Waiting for a member to let you in.') : mailed ?? progressOf(join)}</span>
      {join.awaited_devices !== undefined && <LostDevices awaited={join.awaited_devices} />}
      {until !== undefined && mailed === null && <span className="hint">{t('DeMes keeps trying until {date}.', { date: formatDate(until) })}</span>}
      <Button look="quiet" onClick={() => cancelJoin(session, join.join)}>{t('Cancel')}</Button>
    </li>
  )
}

export const isWaiting = (join: Join) => !hasFailed(join) && !isOffered(join)

/** The chats that this device could not join by mail. */
export function FailedJoins({ joins }: { joins: Join[] }) {
  return joins.length > 0 && (
    <section className="returning-list" aria-label={t('Could not join')}>
      <h2 className="small-title">{t('Could not join')}</h2>
      <ul>{joins.map((join) => <FailedJoin key={join.join} join={join} />)}</ul>
    </section>
  )
}

/**
 * The chats that this device is waiting to join, and those that it could not. `beside` is a join that the screen shows already.
 * The list of chats leaves failures and questions to its hint.
 */
export function WaitingJoins({ beside, isInList = false }: { beside?: string; isInList?: boolean }) {
  const joins = useStore((state) => state.joins).filter(({ join }) => join !== beside)
  const waiting = joins.filter(isWaiting)
  const unasked = useUnasked()
  const followed = useStore((state) => needsConsent(state.join)) // its progress asks already
  const isFollowedNotified = useStore(({ join }) => join !== null && canNotifyOf(join)) // its progress has the notice
  const asks = unasked && !followed && waiting.some(needsConsent)
  return (
    <>
      {!isInList && <FailedJoins joins={joins.filter(hasFailed)} />}
      {waiting.length > 0 && (
        <section className="returning-list" aria-label={t('Waiting to join')}>
          <h2 className="small-title">{t('Waiting to join')}</h2>
          {!isInList && asks && <Question />}
          <ul>{waiting.map((join) => <WaitingJoin key={join.join} join={join} />)}</ul>
          {!isInList && !isFollowedNotified && <JoinNotice joins={waiting} />}
        </section>
      )}
    </>
  )
}
