import type { Chat } from '../api/types'
import { displayName } from '../text/namesakes'
import { formatDelay } from '../text/time'
import { t } from '../words/words'
import { type Place, radial, SIZE } from './radial'

const NAME_LIMIT = 12
/** With more members, the names would overlap. The table lists them anyway. */
const NAMES_LIMIT = 12
const MIDDLE = SIZE / 2

function short(name: string): string {
  const letters = [...name]
  return letters.length <= NAME_LIMIT ? name : letters.slice(0, NAME_LIMIT - 1).join('') + '…'
}

function Link({ place }: { place: Place }) {
  if (place.host) return null
  return <path className={place.rtt === null ? 'radial-link radial-cut' : 'radial-link'} d={`M${MIDDLE} ${MIDDLE}L${place.x} ${place.y}`} />
}

function Spot({ place, name, me, named }: { place: Place; name: string; me: string; named: boolean }) {
  const { member, host, rank } = place
  const look = `radial-spot${host ? ' radial-host' : ''}${member.online ? '' : ' radial-away'}${member.device === me ? ' radial-me' : ''}`
  const size = host ? 21 : 14
  // Names are on the outer side, away from the line to the host.
  const above = !host && place.y < MIDDLE - size
  return (
    <g className={look} style={{ transform: `translate(${place.x}px, ${place.y}px)` }}>
      <circle className="radial-disc" r={size} />
      {host && <path className="radial-crown" d="M-9 6.5L-10.5-5-5-1.2 0-9 5-1.2 10.5-5 9 6.5z" />}
      {rank !== null && <text className="radial-rank" y="5">{rank}</text>}
      {!host && rank === null && <path className="radial-cross" d="M-4-4L4 4M4-4L-4 4" />}
      {named && <text className="radial-name" y={above ? -size - 7 : size + 14}>{member.device === me ? `${short(name)} ${t('(you)')}` : short(name)}</text>}
    </g>
  )
}

/** Describes the diagram for screen readers. */
function described(places: readonly Place[], names: Map<string, string>): string {
  const host = places.find((place) => place.host)
  const others = places
    .filter((place) => !place.host)
    .sort((a, b) => (a.rank ?? Infinity) - (b.rank ?? Infinity))
    .map((place) => `${displayName(names, place.member)}, ${place.rtt === null ? t('offline') : formatDelay(place.rtt)}`)
  const middle = host === undefined ? t('There is no host right now.') : t('{name} is the host.', { name: displayName(names, host.member) })
  return `${middle} ${t('Next in line: {who}', { who: others.join('; ') })}`
}

/** Draws the host, the members around it, and how fast they reach each other. */
export function Diagram({ chat, names, me }: { chat: Chat; names: Map<string, string>; me: string }) {
  const { places, rings, gap } = radial(chat)
  const named = places.length <= NAMES_LIMIT
  return (
    <svg className="radial" viewBox={`0 0 ${SIZE} ${SIZE}`} role="img" aria-label={described(places, names)}>
      {rings.map((ring) => (
        <g key={ring.ms}>
          <circle className="radial-ring" cx={MIDDLE} cy={MIDDLE} r={ring.radius} />
          <text className="radial-ms" x={MIDDLE + ring.radius * gap.x} y={MIDDLE + ring.radius * gap.y + 3}>{formatDelay(ring.ms).replace('.0', '')}</text>
        </g>
      ))}
      {places.map((place) => <Link key={place.member.device} place={place} />)}
      {places.map((place) => (
        <Spot key={place.member.device} place={place} name={displayName(names, place.member)} me={me} named={named} />
      ))}
    </svg>
  )
}
