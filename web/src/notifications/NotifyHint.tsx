import { type ReactNode, useState } from 'react'
import { canPush } from '../installed/push'
import { hasIcon, isRemote } from '../state/desktop'
import { storedAnswers } from '../state/storage'
import { isOwn } from '../state/people'
import type { State } from '../state/state'
import { Button } from '../ui/Button'
import { later } from '../ui/later'
import { useLastValue } from '../ui/useLastValue'
import { isWebapp } from '../webapp/site'
import { t } from '../words/words'
import { useStore } from '../state/context'
import { canNotify } from './notify'

const PushHint = later(async () => (await import('../installed/PushHint')).PushHint)
const WakeHint = later(async () => (await import('../webapp/WakeHint')).WakeHint)

const somebodyWrote = (state: State) =>
  Object.values(state.rooms).some(({ chat, last }) => last !== null && !isOwn(chat, chat.me, last))

/** The browser app’s hints about pushes. Where there is none, it shows its children. */
export function WakingHint({ isInChat, children }: { isInChat?: boolean; children?: ReactNode }) {
  return isWebapp() && canPush() ? <WakeHint isInChat={isInChat}>{children}</WakeHint> : children
}

export function NotifyHint({ children }: { children?: ReactNode }) {
  return <WakingHint><PermissionHint>{children}</PermissionHint></WakingHint>
}

/** Offers notifications once, from the first message of somebody else until the user answers. Otherwise it shows its children. */
function PermissionHint({ children }: { children?: ReactNode }) {
  const wrote = useLastValue(useStore((state) => (!hasIcon(state) && somebodyWrote(state)) || null)) !== null
  const [open, setOpen] = useState(() => canNotify() && Notification.permission === 'default' && !storedAnswers.get('notify'))
  if (isWebapp() && canPush()) return children // its one offer includes the permission
  if (isRemote() && canPush()) return <PushHint>{children}</PushHint>
  if (!open || !wrote) return children
  const done = () => {
    storedAnswers.set('notify')
    setOpen(false)
  }
  return (
    <section className="list-hint" aria-label={t('Notifications')}>
      <p>{t('Get notified about new messages?')}</p>
      <div className="account-buttons">
        <Button look="primary" onClick={() => void Notification.requestPermission().then(done)}>{t('Turn on')}</Button>
        <Button look="quiet" onClick={done}>{t('Not now')}</Button>
      </div>
    </section>
  )
}
