import { useRequest } from '../account/useRequest'
import { needsHomeScreen } from '../installed/homeScreen'
import { canPush } from '../installed/push'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { turnWakeOn } from './wake'
import { isSubscribed, useWakeState } from './wakeState'

function Offer() {
  const session = useSession()
  const { problem, busy, run } = useRequest()
  const state = useWakeState()
  if (state === null) return null
  if (isSubscribed(state)) return <p role="status"><strong>{t('You will be notified when you’re in.')}</strong></p>
  const isBlocked = Notification.permission === 'denied' && problem === null
  return (
    <>
      <p><strong>{t('Get notified when you’re in, and about new messages?')}</strong></p>
      <p className="hint">{t('A chat’s server then notifies you, and learns what you mute or block there. Your browser’s maker sees when and from where, but no names or texts.')}</p>
      {isBlocked && <p>{t('This browser blocks notifications. Allow them in its settings for this page.')}</p>}
      <ProblemText problem={problem} />
      <Button look="primary" aria-busy={busy} onClick={() => busy || void run(() => turnWakeOn(session))}>{t('Notify me')}</Button>
    </>
  )
}

/** Gives no advice to install: the Home Screen's copy has its own storage, and would not have this join. */
function NoPush() {
  const reason = needsHomeScreen() ? t('On an iPhone or iPad, only DeMes on the Home Screen can notify you.') : t('This browser has no push notifications.')
  return <p className="hint">{reason} {t('Open DeMes again later to see whether you’re in.')}</p>
}

/** Offers notifications to a browser that waits to join a chat whose server can send them. */
export function GuestWake() {
  return <section className="join-notice" aria-label={t('Notify me')}>{canPush() ? <Offer /> : <NoPush />}</section>
}
