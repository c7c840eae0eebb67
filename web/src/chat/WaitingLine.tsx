import { useCan, useStore } from '../state/context'
import { useIsConnected, useKnowsPresence } from '../state/presence'
import { usesMailbox } from '../state/mailbox'
import type { Room } from '../state/state'
import { absences, isChanging, waitingIn } from '../state/waiting'
import { Icon } from '../ui/Icon'
import { later, soon } from '../ui/later'
import { t } from '../words/words'

const ContinueLink = soon(async () => (await import('./ContinueLink')).ContinueLink)
const WithoutOnlyVoter = later(async () => (await import('../details/MissingDevices')).WithoutOnlyVoter)

/** Says who is missing while something waits for them. It is a banner only if the user has to decide. */
export function WaitingLine({ room, names, me }: { room: Room; names: Map<string, string>; me: string }) {
  const waiting = waitingIn(room, names, me, useStore((state) => usesMailbox(state, room.chat)))
  const knows = useKnowsPresence(room.chat)
  const isConnected = useIsConnected()
  const mayBeAbandoned = !useCan('connections') && isChanging(room.chat)
  if (waiting === null || !isConnected) return null
  return (
    <section className={waiting.stuck ? 'banner banner-waiting banner-warn' : 'waiting-line'} aria-label={waiting.stalled || !knows ? t('Missing devices') : t('Offline members')}>
      <Icon name="clock" />
      <div className="waiting-words">
        <p>
          {/* Screen readers only announce who is offline, not each change of the number of messages. */}
          <span role="status">{absences(waiting, knows)}</span> {waiting.words}
        </p>
        {waiting.stuck && <ContinueLink key={room.chat.id} chat={room.chat.id} missing={waiting} />}
        {!waiting.stuck && mayBeAbandoned && <WithoutOnlyVoter key={room.chat.id} chat={room.chat} names={names} me={me} />}
      </div>
    </section>
  )
}
