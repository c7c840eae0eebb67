import { useStore } from '../shell/context'
import { useIsConnected, useKnowsPresence } from '../shell/presence'
import { usesMailbox } from '../state/mailbox'
import type { Room } from '../state/state'
import { absences, waitingIn } from '../state/waiting'
import { Icon } from '../ui/Icon'
import { soon } from '../ui/later'
import { t } from '../words/words'

const ContinueLink = soon(async () => (await import('./ContinueLink')).ContinueLink)

/** Says who is missing while something waits for them. It is a banner only if the user has to decide. */
export function WaitingLine({ room, names, me }: { room: Room; names: Map<string, string>; me: string }) {
  const waiting = waitingIn(room, names, me, useStore((state) => usesMailbox(state, room.chat)))
  const knows = useKnowsPresence()
  const isConnected = useIsConnected()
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
      </div>
    </section>
  )
}
