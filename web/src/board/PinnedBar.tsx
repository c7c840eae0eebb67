import { useState } from 'react'
import type { Message } from '../api/types'
import { placeholderFor } from '../chat/MessageBody'
import { usePersonName, useSession } from '../state/context'
import type { Room } from '../state/state'
import { plainText } from '../text/plain'
import { fullTime } from '../text/time'
import { Button, IconButton } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { OwnWords } from '../ui/OwnWords'
import { t } from '../words/words'
import { usePinned } from './usePinned'

/** A message can be long, and only its beginning fits. */
const PREVIEW_CHARACTERS = 300

function Preview({ message }: { message: Message }) {
  const text = placeholderFor(message)?.title ?? plainText(message)
  return <span className="pinned-text">{message.state_missing === true && `(${t('may be outdated')}) `}<OwnWords isPreview>{Array.from(text).slice(0, PREVIEW_CHARACTERS).join('')}</OwnWords></span>
}

function PinnedList({ pinned, mayPin, onShow }: { pinned: Message[]; mayPin: boolean; onShow: (message: Message) => void }) {
  const session = useSession()
  const nameOf = usePersonName()
  return (
    <ul className="pinned-list">
      {pinned.map((message) => (
        <li key={message.id}>
          <button type="button" className="pinned-item" onClick={() => onShow(message)}>
            <span className="pinned-about"><Name>{nameOf(message.author)}</Name><time className="hint" dateTime={message.sent_at}>{fullTime(message.sent_at)}</time></span>
            <Preview message={message} />
          </button>
          {mayPin && <Button look="quiet" onClick={() => void session.attempt(session.api.pin(message.chat, message.id, false))}>{t('Unpin')}</Button>}
        </li>
      ))}
    </ul>
  )
}

/** Shows one pinned message above the chat, at first the newest. A click goes to it, and shows the next. */
export function PinnedBar({ room }: { room: Room }) {
  const session = useSession()
  const pinned = usePinned(room)
  const [turn, setTurn] = useState({ newest: '', next: '' })
  const [listed, setListed] = useState(false)
  const [newest] = pinned
  if (newest === undefined) {
    if (listed) setListed(false)
    return null
  }
  const at = turn.newest === newest.id ? Math.max(0, pinned.findIndex(({ id }) => id === turn.next)) : 0
  const shown = pinned[at] ?? newest
  const show = (message: Message) => {
    setListed(false)
    session.showMessage(message.chat, message.id, message.position)
  }
  const showAndTurn = () => {
    show(shown)
    setTurn({ newest: newest.id, next: pinned[at + 1]?.id ?? '' })
  }
  return (
    <section className="pinned-bar" aria-label={t('Pinned messages')}>
      <button type="button" className="pinned-item" onClick={showAndTurn}>
        <Icon name="pin" />
        <span className="pinned-count">{pinned.length === 1 ? t('Pinned message') : t('Pinned message {at} of {all}', { at: at + 1, all: pinned.length })}</span>
        <Preview message={shown} />
      </button>
      <IconButton label={t('All pinned messages')} icon="chevron" aria-haspopup="dialog" onClick={() => setListed(true)} />
      <Dialog open={listed} onClose={() => setListed(false)} title={t('Pinned messages')} first=".pinned-item">
        <PinnedList pinned={pinned} mayPin={room.chat.may_pin === true} onShow={show} />
      </Dialog>
    </section>
  )
}
