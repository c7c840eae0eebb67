import { useEffect, useRef, useState } from 'react'
import { inApp } from '../android/port'
import { useCan, useSession, useStore } from '../state/context'
import { hasIcon, isRemote } from '../state/desktop'
import { usesOwnMailbox } from '../state/mailbox'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { Logo } from '../ui/Logo'
import { t, tRich } from '../words/words'

/** Says how DeMes is started again. */
function WayBack() {
  if (useStore(hasIcon) || inApp()) return <p>{t('To start it again, open DeMes with its icon, like any other app.')}</p>
  return <p>{tRich('To start it again, do what you did before on the computer where it runs, such as {command}.', { command: <code dir="ltr">demes run</code> })}</p>
}

export function QuitDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  const session = useSession()
  const { store } = session
  const shutDown = async () => {
    // The node may be gone before its answer arrives.
    await session.api.shutDown().catch((error: unknown) => (store.get().quit ? undefined : Promise.reject(error)))
    store.dispatch({ type: 'lasting', change: { quit: true } })
  }
  return (
    <ConfirmDialog
      open={open}
      title={isRemote() ? t('Quit DeMes on {host}?', { host: location.hostname }) : t('Quit DeMes?')}
      description={t('You go offline, and get no messages until DeMes runs again. Your chats are kept, and the others can go on writing. Messages that haven’t reached anyone wait here.')}
      action={t('Quit')}
      icon="power"
      look={isRemote() ? 'danger' : 'primary'}
      onConfirm={() => session.attempt(shutDown())}
      onClose={onClose}
    >
      <div className="stack-small">
        {isRemote() && <p><strong>{t('You can’t start it again from this page.')}</strong></p>}
        {(store.get().network?.mailboxes === true || usesOwnMailbox(store.get())) && <p>{t('Messages that are in a mailbox arrive all the same.')}</p>}
        <WayBack />
        <p className="hint">{t('If you only close this window, DeMes keeps running.')}</p>
      </div>
    </ConfirmDialog>
  )
}

/** For the screens that have no menu. */
export function QuitButton() {
  const [open, setOpen] = useState(false)
  if (!useCan('quit')) return null
  return (
    <>
      <Button look="quiet" icon="power" onClick={() => setOpen(true)}>{t('Quit DeMes')}</Button>
      <QuitDialog open={open} onClose={() => setOpen(false)} />
    </>
  )
}

/** Takes the place of everything else until the node runs again. */
export function QuitScreen() {
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => void heading.current?.focus(), []) // what had the focus is gone, and screen readers should hear why
  return (
    <main className="nothing quit">
      <Logo className="logo logo-faint" />
      <h1 ref={heading} tabIndex={-1}>{t('DeMes has quit')}</h1>
      <WayBack />
      <p className="hint">{t('Your chats are kept. You can close this window.')}</p>
    </main>
  )
}
