/** The parts that a call has both in its chat and above other chats. */
import { useEffect, useState } from 'react'
import { playingTime } from '../files/kinds'
import { useSession, useStore } from '../state/context'
import { unreachableDevices } from '../state/unreachable'
import { IconButton } from '../ui/Button'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'
import { canFilm, canShareScreen } from './devices'
import { CALL_KEYS } from './keys'
import type { Manner, OwnCallState } from './ownCall'

function Length({ since }: { since: string }) {
  const [now, setNow] = useState(Date.now)
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1_000)
    return () => clearInterval(timer)
  }, [])
  return <span role="timer" aria-label={t('Length of the call')}>{playingTime(Math.max(0, now - Date.parse(since)) / 1_000)}</span>
}

function waitingFor({ phase, view }: OwnCallState, isLost: boolean, isCutOff: boolean): string | null {
  if (phase === 'starting') return t('Connecting…')
  if (phase === 'reconnecting' || isLost) return t('Reconnecting…')
  if (view?.waiting === true && view.unreachable === true) return isCutOff ? t('Your networks can’t connect. Still trying…') : t('Not reachable yet. Still trying…')
  if (view?.waiting === true) return t('Ringing…')
  if (view?.lost === true) return t('The other person was cut off. Waiting for them…')
  return view?.people.length === 1 ? t('Waiting for others to join') : null
}

/** Says what the call is waiting for, or else how long it has lasted. */
export function CallStatus({ own }: { own: OwnCallState }) {
  const isCutOff = useStore(({ rooms: { [own.chat]: room } }) => room !== undefined && unreachableDevices(room.chat).length > 0)
  const waiting = waitingFor(own, useStore((state) => state.connection === 'lost'), isCutOff)
  const since = own.view?.answered_at
  return (
    <span className="call-status">
      <span role="status">{waiting}</span>
      {waiting === null && since !== undefined && <Length since={since} />}
    </span>
  )
}

export function MediaButtons({ own: { muted, picture } }: { own: OwnCallState }) {
  const { calls } = useSession()
  const [filming, sharing] = [picture === 'camera', picture === 'screen']
  return (
    <>
      <IconButton label={muted ? t('Unmute') : t('Mute')} keys={CALL_KEYS.mute} icon={muted ? 'microphoneOff' : 'microphone'} className={muted ? 'call-muted' : ''} onClick={() => calls.toggleMute()} />
      {canFilm() && <IconButton label={filming ? t('Turn camera off') : t('Turn camera on')} icon={filming ? 'camera' : 'cameraOff'} className={filming ? 'call-going' : ''} onClick={() => calls.togglePicture('camera')} />}
      {canShareScreen() && <IconButton label={sharing ? t('Stop sharing') : t('Share your screen')} icon="screen" className={sharing ? 'call-going' : ''} onClick={() => calls.togglePicture('screen')} />}
    </>
  )
}

/** The two other ways into a call, beside the usual one. */
export function MannerButtons({ muted, video, onJoin }: { muted: string; video: string; onJoin: (manner: Manner) => void }) {
  return (
    <div className="call-buttons">
      <IconButton label={muted} icon="microphoneOff" onClick={() => onJoin('muted')} />
      {canFilm() && <IconButton label={video} icon="camera" onClick={() => onJoin('video')} />}
    </div>
  )
}

export function HangUpButton() {
  const { calls } = useSession()
  const hangUp = () => {
    calls.hangUp()
    // The button goes, and the focus must not go with it. The field may be hidden until the page is drawn.
    if (!isTouchScreen()) requestAnimationFrame(() => document.querySelector<HTMLElement>('.composer-field')?.focus())
  }
  return <IconButton label={t('Hang up')} keys={CALL_KEYS.hangUp} icon="hangUp" className="call-end" onClick={hangUp} />
}
