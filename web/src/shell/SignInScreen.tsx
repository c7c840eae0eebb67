import { useState } from 'react'
import type { Problem } from '../api/types'
import { storedChat } from '../state/storage'
import { fragmentOf } from '../text/fragment'
import { Field } from '../ui/Field'
import { Fold } from '../ui/Fold'
import { Form, Submit } from '../ui/Form'
import { later } from '../ui/later'
import { Logo } from '../ui/Logo'
import { ProblemText } from '../ui/ProblemText'
import { tRich, t } from '../words/words'
import { useSession } from '../state/context'

const AllowCommand = later(async () => (await import('./AllowCommand')).AllowCommand)

const option = (name: string) => <code className="unbroken" dir="ltr">{name}</code>

function WrongAddress() {
  return (
    <p className="inline-problem" role="alert">
      <strong>{t('This address doesn’t work')}.</strong> {tRich('Copy the whole address, or get a new one with {command}.', { command: option('demes open --print') })}
    </p>
  )
}

/** Shown when this browser is not signed in. */
export function SignInScreen({ problem }: { problem: Problem | null }) {
  const session = useSession()
  const [address, setAddress] = useState('')
  const [before, setBefore] = useState(problem)
  const open = () => {
    setBefore(problem)
    return session.open(fragmentOf(address))
  }
  // That this browser is not signed in is only news after an attempt.
  const refused = problem?.code === 'unauthorized'
  return (
    <main className="welcome">
      <Form className="card" isIncomplete={address.trim() === ''} onSubmit={open}>
        <Logo />
        <h1>{t('Sign in to DeMes')}</h1>
        <p>
          {t('Open DeMes with its icon, or run this in a terminal to use this browser:')}
        </p>
        <AllowCommand />
        {storedChat.get() !== null && <p className="hint">{t('Anything you typed is still there.')}</p>}
        {!refused && <ProblemText problem={problem} />}
        <Fold title={t('Other ways')}>
          <p>
            {tRich('Run {command}.', { command: option('demes open') })}{' '}
            {tRich('If you started DeMes with {profile} or {data}, add the same.', { profile: option('--profile'), data: option('--data') })}
          </p>
          {refused && problem !== before && <WrongAddress />}
          <Field
            label={t('Or paste the address from the terminal')}
            hint={t('{command} shows it.', { command: 'demes open --print' })}
            dir="ltr"
            value={address}
            onChange={setAddress}
            autoComplete="off"
            spellCheck={false}
          />
          <Submit look="plain">{t('Open')}</Submit>
        </Fold>
      </Form>
    </main>
  )
}
