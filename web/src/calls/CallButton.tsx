import type { Chat } from '../api/types'
import { useCan, useSession } from '../state/context'
import { IconButton } from '../ui/Button'
import { t } from '../words/words'
import { canJoinCall, canStartCall } from './calls'
import { canFilm } from './devices'
import { CALL_KEYS } from './keys'
import { useCalls } from './useCalls'

/** The buttons in a chat's bar that start its call, or join it. */
export function CallButton({ chat }: { chat: Chat }) {
  const { calls } = useSession()
  const goesOn = useCalls(({ views }) => views.goingOn(chat.id) !== undefined)
  const isIn = useCalls(({ own }) => own?.chat === chat.id)
  const canCall = useCan('calls')
  if (!canCall || isIn || !(goesOn ? canJoinCall(chat) : canStartCall(chat))) return null
  return (
    <>
      {!goesOn && canFilm() && <IconButton label={t('Start a video call')} icon="camera" onClick={() => calls.ask(chat.id, 'video')} />}
      <IconButton label={goesOn ? t('Join the call') : t('Start a call')} keys={CALL_KEYS.call} icon="call" className={goesOn ? 'call-going' : ''} onClick={() => calls.ask(chat.id)} />
    </>
  )
}
