import { useId } from 'react'
import { useRequest } from '../account/useRequest'
import type { Wake } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { countWakeChange } from '../webapp/wakeState'
import { t } from '../words/words'

const cost = () => t('Neither the server nor your browser’s maker can read it. But your phone keeps what it has shown, also of a deleted message. Whoever gets both this phone and the server’s records can read how recent messages begin.')

function useChoice() {
  const { api } = useSession()
  const { problem, busy, run } = useRequest()
  const choose = (on: boolean) => busy || void run(() => api.wake.setPreviews(on).then(countWakeChange))
  return { problem, busy, choose }
}

/** Asks once whether the notifications of a closed browser show the text. */
export function ExcerptQuestion() {
  const { problem, choose } = useChoice()
  const question = t('Show the text of a message while DeMes is closed?')
  return (
    <section className="list-hint" aria-label={question}>
      <p><strong>{question}</strong> {cost()}</p>
      <ProblemText problem={problem} />
      <div className="account-buttons">
        <Button look="primary" onClick={() => choose(true)}>{t('Show the text')}</Button>
        <Button look="quiet" onClick={() => choose(false)}>{t('Name only')}</Button>
      </div>
    </section>
  )
}

export function ExcerptSwitch({ wake }: { wake: Wake }) {
  const { problem, busy, choose } = useChoice()
  const hint = useId()
  return (
    <>
      <label className="check">
        <input type="checkbox" checked={wake.previews === 'on'} aria-busy={busy} aria-describedby={hint} onChange={(event) => choose(event.target.checked)} />
        <span>{t('Show the text')}</span>
      </label>
      <p id={hint} className="hint">{cost()}</p>
      <ProblemText problem={problem} />
    </>
  )
}
