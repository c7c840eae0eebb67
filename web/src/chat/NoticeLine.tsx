import type { Notice } from '../state/state'
import { clockTime, formatDelay } from '../text/time'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

/** A line between messages which says that they were delayed. */
export function NoticeLine({ notice: { at, gapMs } }: { notice: Notice }) {
  return (
    <p className="notice" title={clockTime(new Date(at).toISOString())}>
      <Icon name="clock" />
      <span>{t('Messages were delayed by {time}', { time: formatDelay(gapMs) })}</span>
    </p>
  )
}
