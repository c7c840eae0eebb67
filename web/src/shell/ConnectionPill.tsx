import { useEffect, useState } from 'react'
import { hasIcon } from '../state/desktop'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { useSession, useStore } from '../state/context'

/** Shorter interruptions are not shown. */
const PATIENCE_MS = 700

/** Says that DeMes is not responding. */
export function ConnectionPill() {
  const session = useSession()
  const lostAt = useStore((state) => (state.quit || state.gate.kind === 'locked' || state.gate.kind === 'passphrase' ? null : state.lostAt))
  const stopped = useStore((state) => state.unanswered && hasIcon(state))
  const [shown, setShown] = useState(false)
  useEffect(() => {
    const root = document.documentElement
    if (lostAt === null) {
      setShown(false)
      delete root.dataset['stale']
      return
    }
    const show = setTimeout(() => setShown(true), PATIENCE_MS)
    root.dataset['stale'] = '' // faces lose their signs of who is online
    return () => clearTimeout(show)
  }, [lostAt])
  return (
    <div className="pill-place" role="status">
      {shown && (
        <div className="pill">
          <span className="pill-dot" aria-hidden="true" />
          <span>{t('DeMes isn’t responding. Trying again…')} {stopped && t('If it has stopped, open it with its icon.')}</span>
          <Button look="quiet" onClick={() => session.retryNow()}>{t('Try now')}</Button>
        </div>
      )}
    </div>
  )
}
