import { useEffect, useId, useState } from 'react'
import { useRequest } from '../account/useRequest'
import { needsHomeScreen } from '../installed/homeScreen'
import { canPush } from '../installed/push'
import { useSession } from '../state/context'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { NobodyWakes } from './NobodyWakes'
import { turnWakeOff, turnWakeOn } from './wake'

/** The switch by which a member in a browser agrees to be woken by Web Push. */
export function WakePart() {
  const { api } = useSession()
  const hint = useId()
  const [on, setOn] = useState(false)
  const { problem, busy, run } = useRequest()
  useEffect(() => void run(async () => setOn((await api.wake()).on)), [api, run])
  const change = (wanted: boolean) => run(async () => {
    await (wanted ? turnWakeOn(api) : turnWakeOff(api))
    setOn(wanted)
  })
  if (!canPush()) {
    return <p><strong>{needsHomeScreen() ? t('On an iPhone or iPad, add DeMes to the Home Screen, and turn this on there.') : t('This browser has no push notifications.')}</strong></p>
  }
  return (
    <div className="stack">
      <label className="check">
        <input type="checkbox" checked={on} aria-busy={busy} aria-describedby={hint} onChange={(event) => busy || void change(event.target.checked)} />
        <span>{t('Notify me')}</span>
      </label>
      <p id={hint} className="hint">{t('A chat’s server then notifies you, and learns what you mute or block there. Without one, members with the installed DeMes can, if they agree. Your browser’s maker sees when and from where, but no names or texts.')}</p>
      {on && <NobodyWakes />}
      <ProblemText problem={problem} />
    </div>
  )
}
