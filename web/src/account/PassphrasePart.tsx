import { useState } from 'react'
import type { Lock } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t, type Text } from '../words/words'
import { useRequest } from './useRequest'

/** The node rejects shorter ones. */
export const PASSPHRASE_MIN = 8

type Doing = 'set' | 'change' | 'remove'

const DONE: Record<Doing, Text> = {
  set: 'Passphrase set',
  change: 'Passphrase changed',
  remove: 'Passphrase removed',
}

/** A new passphrase, typed twice. */
export function NewPassphrase({ value, again, onChange, onAgain, label, autoFocus = false }: {
  value: string
  again: string
  onChange: (value: string) => void
  onAgain: (value: string) => void
  label: string
  autoFocus?: boolean
}) {
  const differ = again !== '' && again !== value
  return (
    <>
      <Field
        label={label}
        type="password"
        value={value}
        onChange={onChange}
        autoComplete="new-password"
        autoFocus={autoFocus}
        hint={t('At least {n} characters. Four or five random words work best.', { n: PASSPHRASE_MIN })}
      />
      <Field
        label={t('Repeat passphrase')}
        type="password"
        value={again}
        onChange={onAgain}
        autoComplete="new-password"
        aria-invalid={differ}
      />
    </>
  )
}

/** Returns what keeps a form with a new passphrase from being submitted. `current` is given if the profile's is needed too. */
export function checkPassphrase(value: string, again: string, current?: string): { isIncomplete: boolean; obstacle?: string } {
  const isIncomplete = [value, again, current].includes('')
  if (again === '') return { isIncomplete }
  if ([...value].length < PASSPHRASE_MIN) return { isIncomplete, obstacle: t('The passphrase is too short.') }
  return { isIncomplete, obstacle: value === again ? undefined : t('The passphrases don’t match.') }
}

function PassphraseForm({ doing, onClose, onDone }: { doing: Doing; onClose: () => void; onDone: () => void }) {
  const session = useSession()
  const [old, setOld] = useState('')
  const [next, setNext] = useState('')
  const [again, setAgain] = useState('')
  const { problem, run } = useRequest()
  const check = doing === 'remove' ? { isIncomplete: old === '' } : checkPassphrase(next, again, doing === 'set' ? undefined : old)
  const save = () => run(async () => {
    await session.api.setPassphrase({ ...(doing !== 'set' && { old }), ...(doing !== 'remove' && { new: next }) })
    session.toast(t(DONE[doing]))
    onDone()
    onClose()
  })
  return (
    <Form className="stack" {...check} onSubmit={save}>
      {doing !== 'set' && (
        <Field label={t('Current passphrase')} type="password" value={old} onChange={setOld} autoComplete="current-password" autoFocus />
      )}
      {doing !== 'remove' && (
        <NewPassphrase label={t('New passphrase')} value={next} again={again} onChange={setNext} onAgain={setAgain} autoFocus={doing === 'set'} />
      )}
      {doing === 'set' && <p className="hint">{t('After each start, no messages arrive until you enter it. If you forget it, no one can open your chats on this device, not even you.')}</p>}
      <ProblemText problem={problem} />
      <div className="account-buttons">
        <Submit look={doing === 'remove' ? 'danger' : 'primary'}>
          {doing === 'remove' ? t('Remove passphrase') : t('Save')}
        </Submit>
        <Button look="quiet" onClick={onClose}>{t('Cancel')}</Button>
      </div>
    </Form>
  )
}

/** Sets, changes or removes the passphrase. */
export function PassphrasePart({ lock, onDone }: { lock: Lock; onDone: () => void }) {
  const [doing, setDoing] = useState<Doing | null>(null)
  if (doing !== null) return <PassphraseForm doing={doing} onClose={() => setDoing(null)} onDone={onDone} />
  return (
    <div className="account-buttons">
      {lock.has_passphrase ? (
        <>
          <Button onClick={() => setDoing('change')}>{t('Change passphrase')}</Button>
          <Button look="quiet" onClick={() => setDoing('remove')}>{t('Remove')}</Button>
        </>
      ) : (
        <Button onClick={() => setDoing('set')}>{t('Set a passphrase')}</Button>
      )}
    </div>
  )
}
