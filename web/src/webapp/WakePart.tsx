import { useId } from 'react'
import { useRequest } from '../account/useRequest'
import { ExcerptSwitch } from '../push/ExcerptChoice'
import { needsHomeScreen } from '../installed/homeScreen'
import { canPush } from '../installed/push'
import { useSession, useStore } from '../state/context'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { NobodyWakes } from './NobodyWakes'
import { turnWakeOff, turnWakeOn } from './wake'
import { hidesText, isSubscribed, usesServer, useWake, useWakeState } from './wakeState'
import { WakeStatus } from './WakeStatus'

function Switch() {
  const session = useSession()
  const hint = useId()
  const [wake, state, hasServer] = [useWake(), useWakeState(), useStore(usesServer)]
  const isTextHidden = hidesText.useValue()
  const { problem, busy, run } = useRequest()
  if (wake === null || state === null) return null
  const on = isSubscribed(state)
  const change = (wanted: boolean) => run(() => (wanted ? turnWakeOn(session) : turnWakeOff(session.api)))
  return (
    <div className="stack">
      <label className="check">
        <input type="checkbox" checked={on} aria-busy={busy} aria-describedby={hint} onChange={(event) => busy || void change(event.target.checked)} />
        <span>{t('Notify me')}</span>
      </label>
      <p id={hint} className="hint">{t('A chat’s server then notifies you, and learns what you mute or block there. Your browser’s maker sees when and from where, but no names or texts.')}</p>
      {problem === null && <WakeStatus state={state} />}
      {on && <NobodyWakes />}
      <ProblemText problem={problem} />
      {on && hasServer && (
        <>
          <div className="account-buttons"><Button aria-busy={state.kind === 'testing'} onClick={() => busy || void change(true)}>{t('Send a test')}</Button></div>
          {!isTextHidden && <ExcerptSwitch wake={wake} />}
        </>
      )}
    </div>
  )
}

/** The switch by which a member in a browser agrees to be woken by Web Push. */
export function WakePart() {
  if (canPush()) return <Switch />
  return <p><strong>{needsHomeScreen() ? t('On an iPhone or iPad, add DeMes to the Home Screen, and turn this on there.') : t('This browser has no push notifications.')}</strong></p>
}
