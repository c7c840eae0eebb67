import { useState } from 'react'
import type { Message } from '../api/types'
import { LeftOut } from '../files/LeftOut'
import { forwardedSizeByMail, MAILED_PHOTO } from '../files/limit'
import { forwardedFile } from '../files/uploads'
import { useSession, useStore } from '../state/context'
import { ChatSearch } from './ChatSearch'
import { chatTitle } from '../state/directory'
import { formatList } from '../text/time'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'

interface ForwardProps {
  messages: readonly Message[]
  onClose: () => void
}

function Choice({ messages, onClose }: ForwardProps) {
  const session = useSession()
  const rooms = useStore((state) => state.rooms)
  const [chosen, setChosen] = useState<readonly string[]>([])
  const chats = chosen.flatMap((id) => rooms[id]?.chat ?? [])
  const titles = formatList(chats.map((chat) => chatTitle(rooms, chat)))
  const largest = Math.max(...messages.flatMap(({ files = [] }) => files.map(forwardedFile).map(forwardedSizeByMail)))
  const forward = () => {
    for (const { id } of chats) for (const message of messages) session.outbox.addCopy(id, message, { forwarded: true })
    session.toast(t('Forwarding to {title}', { title: titles }))
    setChosen([]) // the dialog stays for a moment, and a second click must do nothing
    onClose()
  }
  return (
    <>
      <ChatSearch writable chosen={chosen} onChoose={({ chat: { id } }) => setChosen(chosen.includes(id) ? chosen.filter((each) => each !== id) : [...chosen, id])} />
      {largest > MAILED_PHOTO && chats.map(({ id }) => <LeftOut key={id} chat={id} size={largest} />)}
      <div className="forward-foot">
        <p className="hint" aria-live="polite">{chats.length === 0 ? t('Choose one or more chats.') : titles}</p>
        <Button look="primary" icon="forward" disabled={chats.length === 0} onClick={forward}>{t('Forward')}</Button>
      </div>
    </>
  )
}

/** Sends copies of messages to the chats that the user chooses. They are the user's own, with a mark. */
export function ForwardDialog({ messages, onClose }: ForwardProps) {
  return (
    <Dialog open={messages.length > 0} onClose={onClose} title={t('Forward to…')} first={isTouchScreen() ? undefined : 'input'}>
      <Choice messages={messages} onClose={onClose} />
    </Dialog>
  )
}
