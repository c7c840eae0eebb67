/** How long a recording is, and how long it may get. */
import { t } from '../words/words'
import { playingTime } from './kinds'
import { LeftOut } from './LeftOut'
import { lengthLimit, type Progress } from './recording'

/** The countdown begins so long before a limit. */
const COUNTDOWN_MS = 30_000

interface RecorderTimeProps {
  chat: string
  progress: Progress
  /** The recording stops at this size. */
  maxBytes: number
  /** Beyond this size, somebody does not get it by mail. */
  mailLimit: number
}

export function RecorderTime({ chat, progress, maxBytes, mailLimit }: RecorderTimeProps) {
  const { ms } = progress
  const [stopsAt, mailedUntil] = [lengthLimit(maxBytes, progress), lengthLimit(mailLimit, progress)]
  const isTooLargeForMail = ms >= mailedUntil && mailedUntil < stopsAt
  const limit = isTooLargeForMail ? stopsAt : Math.min(stopsAt, mailedUntil)
  const isNear = limit - ms <= COUNTDOWN_MS
  const showsLimit = !isTooLargeForMail && Math.min(maxBytes, mailLimit) < Infinity
  return (
    <>
      <span className="recorder-time" role="timer">{playingTime(ms / 1000)}</span>
      {showsLimit && <span className="recorder-limit" title={t('Longest recording that reaches everybody')}>/ {playingTime(limit / 1000)}</span>}
      <div className="recorder-note">
        {isNear && (
          <p className="left-out">
            <span role="alert">{limit === stopsAt ? t('Recording stops in') : t('Too large for the mailbox in')}</span> {playingTime(Math.ceil(Math.max(0, limit - ms) / 1000))}
          </p>
        )}
        {isTooLargeForMail && progress.bytes > mailLimit && <LeftOut chat={chat} size={progress.bytes} />}
        {isTooLargeForMail && progress.bytes <= mailLimit && <p className="left-out" role="status">{t('Almost too large for the mailbox.')}</p>}
      </div>
    </>
  )
}
