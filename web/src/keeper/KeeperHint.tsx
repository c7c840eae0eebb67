import { useKnowsPresence } from '../state/presence'
import { useState } from 'react'
import { useStore } from '../state/context'
import { usesMailbox } from '../state/mailbox'
import type { Room } from '../state/state'
import { storedAnswers } from '../state/storage'
import { lacksKeeper } from '../state/waiting'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { isTouchScreen } from '../ui/touchScreen'
import { laterDialog } from '../ui/later'
import { useLasting } from '../ui/useLasting'
import { t } from '../words/words'

const KeeperGuide = laterDialog(async () => (await import('./KeeperGuide')).KeeperGuide)

/** Everybody seems offline for a moment when DeMes starts or the host changes. */
export const PATIENCE_MS = 3_000

/** Explains keepers while messages wait for people who are offline, until the user has had enough of that. */
export function KeeperHint({ room, names, me }: { room: Room; names: Map<string, string>; me: string }) {
  const [dismissed, setDismissed] = useState(() => storedAnswers.get('keeper'))
  const [guiding, setGuiding] = useState(false)
  const knows = useKnowsPresence()
  const byMail = useStore((state) => usesMailbox(state, room.chat))
  const shown = useLasting(knows && !dismissed && !byMail && lacksKeeper(room, me), PATIENCE_MS)
  const hasKeeper = room.chat.members.some((member) => member.keeper)
  const dismiss = () => {
    storedAnswers.set('keeper')
    setDismissed(true)
    if (!isTouchScreen()) document.querySelector<HTMLElement>('.composer-field')?.focus() // the pressed button is gone
  }
  return (
    <>
      {shown && (
        <section className="banner banner-keeper" aria-label={t('Messages that wait')}>
          <Icon name="system" />
          <div className="waiting-words">
            <p>
              {!hasKeeper
                ? t('Messages wait until people are online together.')
                : t('Messages wait because the always-on computer can’t be reached.')}
            </p>
            <Button look="quiet" onClick={() => setGuiding(true)}>{t('Add an always-on computer')}</Button>
            <Button look="quiet" onClick={dismiss}>{t('Don’t show again')}</Button>
          </div>
        </section>
      )}
      <KeeperGuide chat={room.chat} names={names} me={me} open={guiding} onClose={() => setGuiding(false)} />
    </>
  )
}
