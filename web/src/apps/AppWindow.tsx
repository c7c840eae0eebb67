import { useRef } from 'react'
import { useSession, useStore } from '../state/context'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { titleOf } from './AppCard'
import { AppFrame, type Closable } from './AppFrame'
import { CLOSED_SINCE, closesNetwork } from './closed'

/** Stands in for a stranger's app, which could leak what the user types in this browser. */
function Refusal({ onClose }: { onClose: () => void }) {
  return (
    <div className="app-refusal">
      <p>{t('This browser can’t keep other people’s apps off the internet. Use Chrome or Edge {version} or later.', { version: CLOSED_SINCE })}</p>
      <div className="dialog-actions">
        <Button onClick={onClose}>{t('Cancel')}</Button>
      </div>
    </div>
  )
}

/** The window of the running mini app. It does not belong to the chat's list, from which messages leave when it is scrolled. */
export function AppWindow() {
  const session = useSession()
  const running = useStore((state) => state.app)
  const app = running?.message.app
  const frame = useRef<Closable>(null)
  const end = () => session.store.dispatch({ type: 'app', app: null })
  const close = () => (frame.current === null ? end() : frame.current.close())
  return (
    <Dialog open={app !== undefined} onClose={close} title={app === undefined ? '' : titleOf(app)} shape="app" first="iframe, .dialog-actions button">
      {running !== null && (running.own || closesNetwork()
        ? <AppFrame key={running.path} ref={frame} run={running} onClosed={end} />
        : <Refusal onClose={close} />)}
    </Dialog>
  )
}
