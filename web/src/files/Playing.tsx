import { type SyntheticEvent, useState } from 'react'
import type { ChatFile } from '../api/types'
import { harmlessFileName } from '../text/harmless'
import { t } from '../words/words'
import { isVideo } from './kinds'
import { silence } from './soundOwner'

const onPlay = ({ currentTarget }: SyntheticEvent<HTMLMediaElement>) => silence(currentTarget)

/** Plays a sound or video, or says that the browser cannot. It stands beside a button that saves the file. */
export function Playing({ file, url, className = '' }: { file: ChatFile; url: string; className?: string }) {
  const [failed, setFailed] = useState<'picture' | 'all'>()
  const player = { src: url, controls: true, 'aria-label': harmlessFileName(file.name), onPlay, onError: () => setFailed('all') }
  // A browser that lacks only the picture's codec reports no error, and plays the sound.
  const check = ({ currentTarget }: SyntheticEvent<HTMLVideoElement>) => currentTarget.videoWidth === 0 && setFailed('picture')
  // There are no captions for what people record.
  // oxlint-disable jsx-a11y/media-has-caption
  if (failed === undefined) return isVideo(file) ? <video {...player} className={className} autoPlay playsInline onLoadedData={check} /> : <audio {...player} autoPlay />
  return (
    <div className={`unplayable ${className}`}>
      <p role="status">{isVideo(file) ? t('This browser can’t play this video.') : t('This browser can’t play this sound.')} {t('Save it, and open it with another program.')}</p>
      {failed === 'picture' && <audio {...player} />}
    </div>
  )
}
