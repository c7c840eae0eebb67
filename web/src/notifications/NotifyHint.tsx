import { type ReactNode, useState } from 'react'
import { canPush } from '../installed/push'
import { hasIcon, isRemote } from '../state/desktop'
import { usesMailbox } from '../state/mailbox'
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
const WakeOffer = later(async () => (await import('../webapp/WakeOffer')).WakeOffer)

/** Returns a member in a browser, while the user has yet to say whether this device wakes such members. */
function browserToAskAbout({ network, rooms }: State) {
  const isUnasked = network?.wake_asked === false && !isWebapp()
  const chats = isUnasked ? Object.values(rooms).map(({ chat }) => chat) : []
  const mailed = chats.filter((chat) => network?.mailboxes === true || usesMailbox({ network }, chat))
  const unserved = mailed.filter(({ members }) => !members.some(({ server }) => server?.in_use === true && server.sends_pushes === true))
  return unserved.filter(({ phase }) => phase === 'live').flatMap(({ members }) => members).find(({ browser }) => browser === true)
}

const somebodyWrote = (state: State) =>
  Object.values(state.rooms).some(({ chat, last }) => last !== null && !isOwn(chat, chat.me, last))

/** The hints about waking browsers. Where there is none, it shows its children. */
export function WakingHint({ isInChat, children }: { isInChat?: boolean; children?: ReactNode }) {
  const member = useStore(browserToAskAbout)
  if (member !== undefined) return <WakeOffer member={member} />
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
