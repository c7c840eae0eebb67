import { useStore } from '../state/context'
import type { HostChange } from '../state/host'
import { isSamePerson } from '../state/people'
import { displayName } from '../text/namesakes'
import { formatDelay } from '../text/time'
import { Name } from '../ui/Name'
import { t, tRich } from '../words/words'

export interface HostChangeProps {
  chat: string
  change: HostChange
  names: ReadonlyMap<string, string>
}

/** Returns the sentence about what happened to the previous host. */
function causeText({ cause, previous }: HostChange) {
  if (previous === undefined) return undefined
  switch (cause) {
    case 'lost': return '{name} stopped answering.'
    case 'departed': return '{name} went offline.'
    case 'outranked': return '{name} handed over.'
    case 'requested': return '{name} handed over at a member’s request.'
    case 'resting': return '{name} handed over to save power.'
    default: return '{name} was the host.'
  }
}

/** Returns the sentence about the new host, for others and for its own user. It claims only the merit that the node reports. */
function meritTexts({ cause, merit }: HostChange) {
  if (merit === 'close') return ['{name} became the host: nobody had a clearly better connection.', 'You became the host: nobody had a clearly better connection.'] as const
  if (merit === 'interim') return ['{name} became the host while the connections were compared.', 'You became the host while the connections were compared.'] as const
  if (merit !== 'best') return ['{name} took over as host.', 'You took over as host.'] as const
  const allCompeted = cause === 'started' || cause === 'outranked'
  return allCompeted
    ? ['{name} became the host, with the best connection to everyone.', 'You became the host, with the best connection to everyone.'] as const
    : ['{name} took over as host, with the best connection among the rest.', 'You took over as host, with the best connection among the rest.'] as const
}

function useIsOwn(id: string, peer: HostChange['previous']): boolean {
  return useStore(({ rooms }) => {
    const chat = rooms[id]?.chat
    return chat !== undefined && peer !== undefined && isSamePerson(chat, chat.me, peer.device)
  })
}

/** Says who became the host, and why. It uses the past tense, which stays true when that host is gone. */
export function HostChangeText({ chat, change, names }: HostChangeProps) {
  const { host, previous, score_ms: score } = change
  const isOwn = useIsOwn(chat, host)
  const wasOwn = useIsOwn(chat, previous)
  const nameOf = (peer: HostChange['previous']) => peer !== undefined && <Name>{displayName(names, peer)}</Name>
  const cause = causeText(change)
  const [forOthers, forHost] = meritTexts(change)
  return (
    <>
      {change.cause === 'continued' && `${t('The chat continues without the missing devices.')} `}
      {cause !== undefined && <>{tRich(cause, { name: wasOwn ? t('Your device') : nameOf(previous) })} </>}
      {isOwn ? t(forHost) : tRich(forOthers, { name: nameOf(host) })}
      {change.cause === 'started' && score !== undefined && ` ${t('Total delay to all: {time}.', { time: formatDelay(score) })}`}
    </>
  )
}
