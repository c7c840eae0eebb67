import { useEffect } from 'react'
import { Question, useUnasked } from '../mailbox/Question'
import { useSession, useStore } from '../state/context'
import { everybody } from '../state/directory'
import { cancelJoin } from '../state/joining'
import { needsConsent } from '../state/mailbox'
import { isOffered, type Offered, openedOffer } from '../state/offered'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { useLastValue } from '../ui/useLastValue'
import { progressOf } from '../welcome/WaitingJoins'
import { t } from '../words/words'

/** How long the chat may take to appear after its join has left the list. */
const ARRIVAL_MS = 3_000

const useName = ({ private_with: { account, name } }: Offered) => everybody(useStore((state) => state.rooms)).label(account, name)

function Row({ join }: { join: Offered }) {
  const name = useName(join)
  return (
    <li>
      <button type="button" className="list-item" aria-haspopup="dialog" onClick={() => openedOffer.set(join.chat)}>
        <Avatar account={join.private_with.account} name={name} size="tile" />
        <span className="list-words">
          <span className="list-line"><span className="list-title"><bdi>{name}</bdi></span></span>
          <span className="list-line"><span className="list-preview"><span>{t('Has begun a chat with you')}</span></span></span>
        </span>
      </button>
    </li>
  )
}

/** The rows of the offered private chats, in the list of chats. */
export function OfferedChats() {
  const rooms = useStore((state) => state.rooms)
  const offered = useStore((state) => state.joins).filter(isOffered)
  return offered.filter(({ chat }) => rooms[chat] === undefined).map((join) => <Row key={join.chat} join={join} />)
}

const close = () => openedOffer.set(null)

function Waiting({ join }: { join: Offered }) {
  const session = useSession()
  const name = useName(join)
  const asks = useUnasked() && needsConsent(join)
  const remove = () => {
    cancelJoin(session, join.join)
    close()
  }
  return (
    <Dialog open onClose={close} title={t('{name} has begun a chat with you', { name })}>
      <p role="status">{join.mailed === true ? t('You can read and write here after {name} has opened DeMes again. You can close DeMes.', { name }) : progressOf(join)}</p>
      {asks && <Question />}
      <div className="dialog-actions">
        <Button look="quiet" onClick={remove}>{t('Remove from the list')}</Button>
        <Button onClick={close}>{t('Keep waiting')}</Button>
      </div>
    </Dialog>
  )
}

/** Says what an offered chat waits for, and gives way to the chat when this device is in. */
export function OpenedOffer({ chat }: { chat: string }) {
  const session = useSession()
  const join = useStore((state) => state.joins).filter(isOffered).find((one) => one.chat === chat)
  const shown = useLastValue(join ?? null)
  const hasArrived = useStore((state) => state.rooms[chat] !== undefined)
  const hasEnded = join === undefined
  useEffect(() => {
    if (!hasArrived) return
    close()
    session.select(chat)
  }, [hasArrived, session, chat])
  useEffect(() => {
    const timer = hasEnded ? setTimeout(close, ARRIVAL_MS) : undefined
    return () => clearTimeout(timer)
  }, [hasEnded])
  return shown === null ? null : <Waiting join={shown} />
}
