import { usePersonName } from '../shell/context'
import type { Notice } from '../state/state'
import { clockTime, formatDelay } from '../text/time'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { t, tRich } from '../words/words'

/** A line between messages which names a new host, or says that they were delayed. */
export function NoticeLine({ notice: { at, host, gapMs } }: { notice: Notice }) {
  const nameOf = usePersonName()
  return (
    <p className="notice" title={clockTime(new Date(at).toISOString())}>
      <Icon name={host === undefined ? 'clock' : 'crown'} />
      <span>
        {host !== undefined && (host.isOwn ? t('You host this chat now') : tRich('{name} hosts this chat now', { name: <Name>{nameOf(host)}</Name> }))}
        {host !== undefined && gapMs > 0 && ' · '}
        {gapMs > 0 && t('Messages were delayed by {time}', { time: formatDelay(gapMs) })}
      </span>
    </p>
  )
}
