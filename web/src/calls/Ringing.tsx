import { useRef, useState } from 'react'
import { createPortal } from 'react-dom'
import type { Chat } from '../api/types'
import { ChatFace } from '../chat/ChatFace'
import { useChatTitle, useSession } from '../state/context'
import { isGroup } from '../state/partner'
import { isMuted } from '../state/state'
import { Button, IconButton } from '../ui/Button'
import { PHONE, useMedia } from '../ui/useMedia'
import { t } from '../words/words'
import { MannerButtons } from './Controls'
import { CALL_KEYS } from './keys'
import { RING, WAITING } from './tones'
import { useTone } from './useTone'
import { useCalls, useWhoCalls } from './useCalls'
import { useTakeover } from './useTakeover'

/**
 * A call that rings, above whatever is open. It fills a phone's screen, unless another call is on. Otherwise it is a card, which
 * never takes the focus: the user may be typing.
 */
export function Ringing({ chat }: { chat: Chat }) {
  const { calls } = useSession()
  const title = useChatTitle(chat)
  const whoCalls = useWhoCalls()
  const isBusy = useCalls((all) => all.isBusy())
  useTone(isBusy ? WAITING : RING, !isMuted(chat.desk))
  const [isShrunk, setShrunk] = useState(false)
  const mayFill = useMedia(PHONE) && !isBusy
  const fills = mayFill && !isShrunk
  const card = useRef<HTMLDivElement>(null)
  useTakeover(card, fills, () => setShrunk(true))
  return createPortal(
    <section className={fills ? 'call-ringing call-ringing-full' : 'call-ringing'} aria-label={t('Incoming call')}>
      <div ref={card} className="call-ringing-card" data-region tabIndex={-1}>
        <ChatFace chat={chat} huge={fills} />
        <div className="call-ringing-words" role="alert">
          <strong>{whoCalls}</strong>
          {isGroup(chat) && <p className="hint"><bdi>{title}</bdi></p>}
          {isBusy && <p className="hint">{t('If you answer, you leave your current call.')}</p>}
          <p className="visually-hidden">{t('Answer with {answer}, or decline with {decline}.', { answer: CALL_KEYS.call, decline: CALL_KEYS.hangUp })}</p>
        </div>
        {mayFill && (
          <IconButton label={fills ? t('Shrink the call') : t('Enlarge the call')} icon={fills ? 'shrink' : 'expand'} className="call-resize" onClick={() => setShrunk(fills)} />
        )}
        <div className="call-ringing-buttons">
          <Button look="danger" icon="hangUp" title={CALL_KEYS.hangUp} onClick={() => calls.decline(chat.id)}>{t('Decline')}</Button>
          <MannerButtons muted={t('Answer muted')} video={t('Answer with video')} onJoin={(manner) => calls.answer(chat.id, manner)} />
          <Button look="primary" icon="call" title={CALL_KEYS.call} onClick={() => calls.answer(chat.id)}>{t('Answer')}</Button>
        </div>
      </div>
    </section>,
    document.body,
  )
}
