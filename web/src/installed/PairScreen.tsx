import { useState } from 'react'
import type { Problem } from '../api/types'
import { useSession } from '../state/context'
import { fragmentOf } from '../text/fragment'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { Logo } from '../ui/Logo'
import { ProblemText } from '../ui/ProblemText'
import { tRich, t } from '../words/words'
import { isKeptForHomeScreen, needsHomeScreen } from './homeScreen'

function HomeScreenSteps({ onStay }: { onStay: () => void }) {
  return (
    <div className="card">
      <Logo />
      <h1>{t('Add DeMes to your Home Screen')}</h1>
      <ol className="pairing-steps">
        <li>{t('Tap Share. It may be in the ⋯ menu.')}</li>
        <li>{t('Tap “Add to Home Screen”, then “Add”.')}</li>
        <li>{t('Open DeMes from your Home Screen. If it asks for a code, type the one that your computer shows.')}</li>
      </ol>
      <p className="hint">{t('Only there can it notify you.')}</p>
      <Button onClick={onStay}>{t('Use it in this browser instead')}</Button>
    </div>
  )
}

/** A typed code is shorter than this, and a pasted address or token is longer. */
const LONGEST_CODE = 20

/** Shown when a browser that comes through a proxy is not signed in. */
export function PairScreen({ problem }: { problem: Problem | null }) {
  const session = useSession()
  const [kept, setKept] = useState(isKeptForHomeScreen)
  const [code, setCode] = useState('')
  const [busy, setBusy] = useState(false)
  const open = async (fragment: string) => {
    setBusy(true)
    await session.open(fragment)
    setBusy(false)
  }
  const stay = () => {
    void open(location.hash)
    history.replaceState(history.state, '', location.pathname)
    setKept(false)
  }
  const submit = () => busy || open(code.trim().length > LONGEST_CODE ? fragmentOf(code) : new URLSearchParams({ pair: code }).toString())
  return (
    <main className="welcome">
      {kept ? <HomeScreenSteps onStay={stay} /> : (
        <Form className="card" isIncomplete={code.trim() === ''} onSubmit={submit}>
          <Logo />
          <h1>{t('Pair with your computer')}</h1>
          <p>{tRich('On the computer, choose “Open on a phone” in the menu of DeMes, or run {command}. Type the code that it shows.', { command: <code>demes device pair</code> })}</p>
          {needsHomeScreen() && <p className="hint">{t('To get notifications, first add this page to your Home Screen, and type the code there.')}</p>}
          <ProblemText problem={busy || problem?.code === 'unauthorized' ? null : problem} />
          <Field
            label={t('Code')} hint={t('Or paste the address from the terminal')} dir="ltr" placeholder="XXXX-XXXX" value={code} onChange={setCode}
            autoComplete="off" autoCapitalize="characters" autoCorrect="off" spellCheck={false}
          />
          <Submit>{t('Open')}</Submit>
        </Form>
      )}
    </main>
  )
}
