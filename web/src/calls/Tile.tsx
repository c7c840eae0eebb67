import { memo, useEffect, useRef } from 'react'
import type { Caller } from '../api/calls'
import { Avatar } from '../ui/Avatar'
import { Icon, type IconName } from '../ui/Icon'
import { Name } from '../ui/Name'
import { t } from '../words/words'
import type { PairState } from './pairs/pair'

function Video({ stream }: { stream: MediaStream }) {
  const video = useRef<HTMLVideoElement>(null)
  useEffect(() => {
    const element = video.current
    if (element === null) return undefined
    element.srcObject = stream
    return () => void (element.srcObject = null)
  }, [stream])
  return <video ref={video} autoPlay playsInline muted disablePictureInPicture aria-hidden="true" tabIndex={-1} />
}

function Sign({ icon, words }: { icon: IconName; words: string }) {
  return <span className="call-sign" role="img" aria-label={words} title={words}><Icon name={icon} /></span>
}

interface TileProps extends Omit<Caller, 'session'> {
  /** The name to show. */
  label: string
  own: boolean
  large: boolean
  stream: MediaStream | null
  /** Only if this page and the device's form a pair. */
  pairState?: PairState
  /** Gets the device whose tile is to be large, or null for none. */
  onEnlarge?: (device: string | null) => void
}

/** One device in a call: its picture, or else its face. */
export const Tile = memo(function Tile({ device, account, label, own, large, stream, picture, muted, speaking, poor, paused, pairState, onEnlarge }: TileProps) {
  const shown = picture !== undefined && paused !== true ? stream : null
  const speaks = speaking === true && muted !== true
  const isUnconnected = pairState !== undefined && pairState !== 'connected'
  const action = large ? t('Show everybody at the same size') : own ? t('Enlarge your own picture') : t('Enlarge {name}', { name: label })
  return (
    <li
      className="call-tile" data-device={device} data-own={own || undefined} data-large={large || undefined} data-picture={picture}
      data-speaking={speaks || undefined} data-muted={muted || undefined} data-poor={poor || undefined} data-paused={paused || undefined} data-pair={pairState}
    >
      <Avatar account={account ?? device} name={label} size="large" />
      {shown !== null && <Video stream={shown} />}
      <p className="call-name">
        <Name>{own ? t('You') : label}</Name>
        {speaks && <Sign icon="speaking" words={t('speaking')} />}
        {muted === true && <Sign icon="microphoneOff" words={t('microphone off')} />}
        {picture === 'screen' && <Sign icon="screen" words={t('sharing a screen')} />}
      </p>
      {(poor === true || paused === true || isUnconnected) && (
        <p className="call-troubles">
          {isUnconnected && <span>{pairState === 'connecting' ? t('Connecting…') : t('No connection')}</span>}
          {poor === true && <span>{t('Poor connection')}</span>}
          {paused === true && <span>{t('Picture paused')}</span>}
        </p>
      )}
      {onEnlarge !== undefined && (
        <button type="button" className="call-enlarge" aria-label={action} title={action} onClick={() => onEnlarge(large ? null : device)}>
          <Icon name={large ? 'shrink' : 'expand'} />
        </button>
      )}
    </li>
  )
})
