import { useState } from 'react'
import { useSession } from '../shell/context'
import type { Room } from '../state/state'
import { type Absence, type Waiting, waitingIn } from '../state/waiting'
import { formatList } from '../text/time'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

/** A sentence for each reason why members are missing. */
function absences(waiting: Waiting): string {
  const say = (why: Absence, sentence: (values: { n: number; who: string }) => string): string[] => {
    const names = waiting.away.filter((_, at) => waiting.why[at] === why)
    const who = formatList(names.map((each, at) => (at === 0 && each === t('your other device') ? t('Your other device') : each)))
    return names.length === 0 ? [] : [sentence({ n: names.length, who })]
  }
  return [
    ...say('older', (values) => t('{who} have to update DeMes.', values)),
    ...say('newer', (values) => t('{who} use a newer DeMes: update yours.', values)),
    ...say('offline', (values) => t('{who} are offline.', values)),
  ].join(' ')
}

/** Says who is missing while something waits for them, and offers to continue without them. */
export function WaitingLine({ room, names, me }: { room: Room; names: Map<string, string>; me: string }) {
  const session = useSession()
  const waiting = waitingIn(room, names, me)
  const [asking, setAsking] = useState(false)
  if (waiting === null) return null
  return (
    <section className="banner banner-waiting" aria-label={t('Offline members')}>
      <Icon name="clock" />
      <div className="waiting-words">
        <p>
          {/* Screen readers only announce who is offline, not each change of the number of messages. */}
          <span role="status">{absences(waiting)}</span> {waiting.words}
        </p>
        {waiting.without.length > 0 && <Button look="quiet" onClick={() => setAsking(true)}>{t('Continue without them…')}</Button>}
      </div>
      <ConfirmDialog
        open={asking}
        title={t('Continue without {who}?', { who: formatList(waiting.away) })}
        description={t('The chat continues with everyone who is online. Members who come back later rejoin automatically. Messages that only they have may then appear further down. If somebody is missing from the list of members, send them a new invite.')}
        action={t('Continue')}
        look="primary"
        cancel={t('Keep waiting')}
        onConfirm={() => session.attempt(session.api.continueWithout(room.chat.id, waiting.without.map((device) => device.device)))}
        onClose={() => setAsking(false)}
      />
    </section>
  )
}
