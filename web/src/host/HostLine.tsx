import { memo, useContext } from 'react'
import { clockTime } from '../text/time'
import { useToday } from '../text/today'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { type HostChangeProps, HostChangeText } from './HostChangeText'
import { OpenRanking } from './RankingProvider'

/** A line between messages about a new host. Its button is no tab stop, since the crown in the bar does the same. */
export const HostLine = memo(function HostLine(props: HostChangeProps) {
  const { at } = props.change
  const openRanking = useContext(OpenRanking)
  useToday()
  return (
    <p className="notice change host-line">
      <span>
        <Icon name="crown" className="host-sign" /> <HostChangeText {...props} /> <time dateTime={at}>{clockTime(at)}</time>{' '}
        {openRanking !== null && <button type="button" className="continue-link" tabIndex={-1} aria-haspopup="dialog" onClick={openRanking}>{t('Show ranking')}</button>}
      </span>
    </p>
  )
})
