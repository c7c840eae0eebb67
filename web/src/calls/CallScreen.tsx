import { useRef, useState } from 'react'
import type { Chat } from '../api/types'
import { ChatFace } from '../chat/ChatFace'
import { useChatTitle, useSession } from '../state/context'
import { IconButton } from '../ui/Button'
import { t } from '../words/words'
import { CallTroubles } from './CallTroubles'
import { CallStatus, HangUpButton, MediaButtons } from './Controls'
import { DevicesDialog } from './DevicesDialog'
import type { OwnCallState } from './ownCall'
import { SwitchCamera } from './SwitchCamera'
import { Tiles } from './Tiles'
import { useTakeover } from './useTakeover'

interface CallScreenProps {
  chat: Chat
  names: Map<string, string>
  own: OwnCallState
}

/** The call that the user is in, on a phone: it fills the screen, and has its buttons at the thumb. Shrunk, it is a strip. */
export function CallScreen(props: CallScreenProps) {
  const { chat, own } = props
  const { calls } = useSession()
  const title = useChatTitle(chat)
  const [choosing, setChoosing] = useState(false)
  const screen = useRef<HTMLElement>(null)
  const shrink = () => {
    calls.setShrunk(true)
    requestAnimationFrame(() => document.querySelector<HTMLElement>('.call-back')?.focus())
  }
  useTakeover(screen, true, shrink)
  const hasNothingToShow = (own.view?.people.length ?? 0) <= 1 && own.picture === 'none'
  return (
    <section ref={screen} className="call call-full call-screen" aria-label={t('Call')} data-phase={own.phase} data-region tabIndex={-1}>
      <div className="call-screen-head">
        <IconButton label={t('Shrink the call')} icon="shrink" onClick={shrink} />
        <div className="call-screen-words">
          <h1><bdi>{title}</bdi></h1>
          <CallStatus own={own} />
        </div>
        <IconButton label={t('Call settings')} icon="settings" aria-haspopup="dialog" onClick={() => setChoosing(true)} />
      </div>
      <CallTroubles {...props} />
      {hasNothingToShow ? <div className="call-screen-face"><ChatFace chat={chat} huge /></div> : <Tiles {...props} />}
      <div className="call-buttons">
        <MediaButtons own={own} />
        {own.picture === 'camera' && own.preview !== null && <SwitchCamera preview={own.preview} />}
        <HangUpButton />
      </div>
      <DevicesDialog open={choosing} onClose={() => setChoosing(false)} />
    </section>
  )
}
