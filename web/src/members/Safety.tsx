import { useEffect, useState } from 'react'
import { problemOf } from '../api/request'
import type { Problem, Safety as SafetyNumber } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { ProblemText } from '../ui/ProblemText'
import { Qr } from '../ui/Qr'
import { t } from '../words/words'

interface SafetyProps {
  chat: string
  account: string
  name: string
  onClose: () => void
}

function Standing({ safety }: { safety: SafetyNumber }) {
  if (safety.verified) return <p className="safety-good" role="status">{t('Verified. You compared this number.')}</p>
  if (safety.changed) {
    return (
      <p className="inline-problem" role="status">
        <strong>{t('There is a new device.')}</strong> {t('It was added after you compared this number. Ask whose it is, then compare again.')}
      </p>
    )
  }
  return <p role="status">{t('Not verified yet.')}</p>
}

/** The digits in groups, so that they are easy to read out. */
function Digits({ digits }: { digits: string }) {
  return (
    <ol className="digits" dir="ltr" aria-label={t('Safety number')}>
      {digits.split(' ').map((group, place) => (
        // A group can occur twice.
        // oxlint-disable-next-line react/no-array-index-key
        <li key={place}>{group}</li>
      ))}
    </ol>
  )
}

/** Shows the safety number with another member, which both of them see. */
export function Safety({ chat, account, name, onClose }: SafetyProps) {
  const session = useSession()
  const [safety, setSafety] = useState<SafetyNumber | null>(null)
  const [problem, setProblem] = useState<Problem | null>(null)
  useEffect(() => {
    let gone = false
    session.api.safety(chat, account).then(
      (known) => !gone && setSafety(known),
      (error: unknown) => !gone && setProblem(problemOf(error)),
    )
    return () => {
      gone = true
    }
  }, [session, chat, account])
  const mark = (verified: boolean) =>
    void session.attempt(session.api.setVerified(chat, account, verified).then(setSafety))
  return (
    <Dialog
      open
      onClose={onClose}
      title={t('Safety number with {name}', { name })}
      description={t('Compare it in person or on a call. If you both see the same digits, you each have the other’s real account.')}
    >
      <ProblemText problem={problem} />
      {safety !== null && (
        <div className="safety">
          <Digits digits={safety.digits} />
          <Qr svg={safety.qr_svg} label={t('Safety number as a QR code')} />
          <Standing safety={safety} />
          <div className="dialog-actions">
            {safety.verified
              ? <Button onClick={() => mark(false)}>{t('Remove verification')}</Button>
              : <Button look="primary" icon="check" onClick={() => mark(true)}>{t('They match')}</Button>}
          </div>
        </div>
      )}
    </Dialog>
  )
}
