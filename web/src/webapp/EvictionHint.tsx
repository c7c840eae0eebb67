import { type ReactNode, useState } from 'react'
import { storedAnswers } from '../state/storage'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { EVICTION_WARNING, mayBeEvicted } from './persistence'

/** Warns that the browser has refused persistent storage, until the user dismisses that. Otherwise it shows its children. */
export function EvictionHint({ onBackup, children }: { onBackup: () => void; children?: ReactNode }) {
  const [dismissed, setDismissed] = useState(() => storedAnswers.get(EVICTION_WARNING))
  if (!mayBeEvicted.useValue() || dismissed) return children
  const dismiss = () => {
    storedAnswers.set(EVICTION_WARNING)
    setDismissed(true)
  }
  return (
    <aside className="words-hint" aria-label={t('Backup')}>
      <p>{t('This browser may delete your chats. A private window always does.')}</p>
      <div className="account-buttons">
        <Button look="primary" onClick={onBackup}>{t('Save a backup')}</Button>
        <Button look="quiet" onClick={dismiss}>{t('Dismiss')}</Button>
      </div>
    </aside>
  )
}
