import { useEffect } from 'react'
import { createPortal } from 'react-dom'
import type { Toast } from '../state/state'
import { IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { useSession, useStore } from '../state/context'

const GOOD_MS = 4_000
const PROBLEM_MS = 12_000

function OneToast({ toast }: { toast: Toast }) {
  const { store } = useSession()
  useEffect(() => {
    const life = toast.tone === 'good' ? GOOD_MS : PROBLEM_MS
    const timer = setTimeout(() => store.dispatch({ type: 'toast closed', id: toast.id }), life)
    return () => clearTimeout(timer)
  }, [store, toast])
  return (
    <div className={`toast toast-${toast.tone}`} role={toast.tone === 'problem' ? 'alert' : 'status'}>
      <Icon name={toast.tone === 'problem' ? 'failed' : 'check'} />
      <div className="toast-words">
        <strong>{toast.title}</strong>
        {toast.detail !== undefined && toast.detail !== '' && <p>{toast.detail}</p>}
      </div>
      <IconButton label={t('Close')} icon="close" onClick={() => store.dispatch({ type: 'toast closed', id: toast.id })} />
    </div>
  )
}

/** Short messages at the end of the page, so that dialogs do not cover them. */
export function Toasts() {
  const toasts = useStore((state) => state.toasts)
  return createPortal(
    <div className="toasts">
      {toasts.map((toast) => <OneToast key={toast.id} toast={toast} />)}
    </div>,
    document.body,
  )
}
