import { useRef, useState } from 'react'
import type { Problem } from '../api/types'
import { QuitButton } from '../desktop/Quit'
import { Field } from '../ui/Field'
import { Fold } from '../ui/Fold'
import { Form, Submit } from '../ui/Form'
import { Logo } from '../ui/Logo'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { useSession } from '../state/context'
import { StartAgain } from './StartAgain'

/** Asks for the passphrase of a locked node. */
export function PassphraseScreen() {
  const session = useSession()
  const [passphrase, setPassphrase] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<Problem | null>(null)
  const form = useRef<HTMLFormElement>(null)
  const unlock = async () => {
    setBusy(true)
    setProblem(null)
    const wrong = await session.unlock(passphrase)
    setBusy(false)
    setProblem(wrong)
    if (wrong !== null) form.current?.querySelector('input')?.select()
  }
  return (
    <main className="welcome">
      <Form className="card" ref={form} isIncomplete={passphrase === ''} onSubmit={unlock} aria-busy={busy}>
        <Logo className={busy ? 'logo logo-turning' : 'logo'} />
        <h1>{t('DeMes is locked')}</h1>
        <p className="hint">{t('No messages arrive until you enter your passphrase. Don’t let the browser save it.')}</p>
        <Field
          label={t('Passphrase')}
          type="password"
          value={passphrase}
          onChange={setPassphrase}
          autoComplete="current-password"
          aria-invalid={problem !== null}
          autoFocus
        />
        <ProblemText problem={problem} />
        <Submit>
          {busy ? t('Unlocking…') : t('Unlock')}
        </Submit>
        <Fold title={t('Forgot your passphrase?')}><StartAgain /></Fold>
      </Form>
      <QuitButton />
    </main>
  )
}
