/** The strips that show a call while its chat is not open, or while it is shrunk. */
import { type ReactNode, useEffect, useState } from 'react'
import type { Chat } from '../api/types'
import { useChatTitle, useSession, useStore } from '../state/context'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { PHONE, useMedia } from '../ui/useMedia'
import { t } from '../words/words'
import { CallStatus, HangUpButton, MediaButtons } from './Controls'
import type { OwnCallState } from './ownCall'
import { SmallTiles } from './Tiles'
import { RING_BACK } from './tones'
import { useTone } from './useTone'
import { useCalls, useChat } from './useCalls'

/** After this tab has hung up, the node takes a moment to say that the device has left. */
const LEAVING_MS = 1_000

interface StripProps {
  chat: Chat
  words: ReactNode
  pictures?: ReactNode
  /** The strip stands for a call that would otherwise fill the screen. */
  enlarges?: boolean
  children: ReactNode
}

function Strip({ chat, words, pictures, enlarges = false, children }: StripProps) {
  const session = useSession()
  const title = useChatTitle(chat)
  const action = enlarges ? t('Enlarge the call') : t('Go to the call')
  const open = () => {
    session.calls.setShrunk(false)
    session.select(chat.id)
  }
  return (
    <section className="call-strip" aria-label={t('Your call')} data-region tabIndex={-1}>
      <button type="button" className="call-back" title={action} onClick={open}>
        <Icon name={enlarges ? 'expand' : 'call'} />
        <span className="visually-hidden">{action}: </span>
        <bdi>{title}</bdi>
      </button>
      <p className="call-words">{words}</p>
      {pictures}
      <div className="call-buttons">{children}</div>
    </section>
  )
}

/** The controls of this tab's call, while another chat is open or the call is shrunk. */
export function OwnStrip({ own }: { own: OwnCallState }) {
  const chat = useChat(own.chat)
  const isInChat = useStore((state) => state.selected === own.chat)
  const isShrunk = useCalls((calls) => calls.isShrunk)
  const isPhone = useMedia(PHONE)
  const isShown = isInChat && !(isPhone && isShrunk)
  useTone(RING_BACK, own.phase === 'on' && own.view?.waiting === true && own.view.unreachable !== true)
  if (chat === undefined || isShown) return null
  return (
    <Strip chat={chat} words={<CallStatus own={own} />} pictures={<SmallTiles chat={chat} own={own} />} enlarges={isPhone}>
      <MediaButtons own={own} />
      <HangUpButton />
    </Strip>
  )
}

export function ElsewhereStrip() {
  const { calls } = useSession()
  const chat = useChat(useCalls(({ views }) => views.joined()?.chat))
  const [isSure, setSure] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setSure(true), LEAVING_MS)
    return () => clearTimeout(timer)
  }, [])
  if (chat === undefined || !isSure) return null
  return (
    <Strip chat={chat} words={t('You’re in this call in another tab or program')}>
      <Button onClick={() => calls.answer(chat.id)}>{t('Continue here')}</Button>
      <Button look="danger" onClick={() => calls.hangUpElsewhere()}>{t('Hang up')}</Button>
    </Strip>
  )
}
