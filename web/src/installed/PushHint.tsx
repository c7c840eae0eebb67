import { type ReactNode, useState } from 'react'
import { storedAnswers } from '../state/storage'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { PushDialog } from './PushDialog'

/** Offers push once. A phone shows notifications in no other way. Afterwards it shows its children. */
export function PushHint({ children }: { children?: ReactNode }) {
  const [step, setStep] = useState<'offered' | 'explained' | 'done'>(() => (storedAnswers.get('push') ? 'done' : 'offered'))
  const answer = (next: typeof step) => {
    storedAnswers.set('push')
    setStep(next)
  }
  return (
    <>
      {step === 'done' ? children : (
        <section className="list-hint" aria-label={t('Notifications')}>
          <p>{t('Get notified about new messages?')}</p>
          <div className="account-buttons">
            <Button look="primary" onClick={() => answer('explained')}>{t('Set up')}</Button>
            <Button look="quiet" onClick={() => answer('done')}>{t('Not now')}</Button>
          </div>
        </section>
      )}
      <PushDialog open={step === 'explained'} onClose={() => setStep('done')} />
    </>
  )
}
