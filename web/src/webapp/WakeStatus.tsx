import { t } from '../words/words'
import type { WakeState } from './wakeState'

/** Returns why notifications do not arrive although the user wants them, or null. */
export function describeTrouble(state: WakeState): string | null {
  if (state.kind === 'revoked') return t('This browser no longer allows notifications from DeMes.')
  if (state.kind === 'unsubscribed') return t('This browser can’t reach its push service')
  if (state.kind === 'stopped') return t('Notifications have stopped. Turn them on again to keep getting them.')
  if (state.kind === 'unanswered') return t('The test notification got no answer. Try again later.')
  if (state.kind !== 'failing') return null
  const { service, outcome, reason = '' } = state.push
  if (outcome === 'refused') return t('{service} refused the last notification: {reason}', { service, reason })
  return t('The server could not pass the last notification to {service}: {reason}', { service, reason })
}

function describe(state: WakeState): string | null {
  if (state.kind === 'denied') return t('This browser blocks notifications. Allow them in its settings for this page.')
  if (state.kind === 'testing') return t('Sending a test notification…')
  if (state.kind === 'on' && state.push !== undefined) return t('{service} accepted the last notification.', { service: state.push.service })
  return describeTrouble(state)
}

export function WakeStatus({ state }: { state: WakeState }) {
  return <p role="status" className="wake-status">{describeTrouble(state) === null ? describe(state) : <strong>{describe(state)}</strong>}</p>
}
