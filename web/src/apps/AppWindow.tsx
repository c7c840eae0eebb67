import { useRef, useState } from 'react'
import { useSession, useStore } from '../state/context'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { titleOf } from './AppCard'
import { AppFrame, type Closable } from './AppFrame'
import { CLOSED_SINCE, closesNetwork } from './closed'

/** Says what a hostile app could do in this browser, before one starts. */
function Warning({ onStart, onClose }: { onStart: () => void; onClose: () => void }) {
  return (
    <div className="app-warning">
      <h3>{t('Do you trust who made this app?')}</h3>
      <p>{t('Mini apps cannot use the internet. But this browser leaves a gap: when an app names a website, the browser looks for it. A hostile app could hide in such names what you write in it. Chrome and Edge close this gap from version {version} on.', { version: CLOSED_SINCE })}</p>
      <div className="dialog-actions">
        <Button onClick={onClose}>{t('Cancel')}</Button>
        <Button onClick={onStart}>{t('Start anyway')}</Button>
      </div>
    </div>
  )
}

/** The window of the running mini app. It does not belong to the chat's list, from which messages leave when it is scrolled. */
export function AppWindow() {
  const session = useSession()
  const running = useStore((state) => state.app)
  const [trusted, setTrusted] = useState<string>()
  const app = running?.message.app
  const frame = useRef<Closable>(null)
  const end = () => session.store.dispatch({ type: 'app', app: null })
  const close = () => (frame.current === null ? end() : frame.current.close())
  return (
    <Dialog open={app !== undefined} onClose={close} title={app === undefined ? '' : titleOf(app)} shape="app" first="iframe, .dialog-actions button">
      {running !== null && (running.own || closesNetwork() || trusted === running.message.id
        ? <AppFrame key={running.path} ref={frame} run={running} onClosed={end} />
        : <Warning onStart={() => setTrusted(running.message.id)} onClose={close} />)}
    </Dialog>
  )
}
