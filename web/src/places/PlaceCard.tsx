import type { Place } from '../api/types'
import { harmlessLine } from '../text/harmless'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { coordinates, mapAddress } from './map'

/** A place in a message. No map is asked before the user presses it. */
export function PlaceCard({ place }: { place: Place }) {
  return (
    <a className="place" href={mapAddress(place)} target="_blank" rel="noopener noreferrer">
      <Icon name="place" />
      <span className="link-words">
        {place.label !== undefined && <bdi className="link-title">{harmlessLine(place.label)}</bdi>}
        <bdi className={place.label === undefined ? 'link-title' : 'link-description'} dir="ltr">{coordinates(place)}</bdi>
        <span className="link-description">{t('Open in a map')}{place.accuracy_m !== undefined && ` · ${t('within {n} m', { n: place.accuracy_m })}`}</span>
      </span>
    </a>
  )
}
