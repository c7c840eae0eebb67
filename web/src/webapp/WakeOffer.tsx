import type { Member } from '../api/types'
import { usePersonName, useSession } from '../state/context'
import { changeNetwork } from '../state/mailbox'
import { Button } from '../ui/Button'
import { t } from '../words/words'

/** Asks an installed member whether this device may wake the members who use a browser. The node stores either answer. */
export function WakeOffer({ member }: { member: Member }) {
  const session = useSession()
  const nameOf = usePersonName()
  const answer = (on: boolean) => void session.attempt(changeNetwork(session, { wake_browsers: on }))
  return (
    <section className="list-hint" aria-label={t('Wake members who use a browser')}>
      <p>
        <strong>{t('{name} uses DeMes in a browser. Notify them of new messages?', { name: nameOf(member) })}</strong>{' '}
        {t('DeMes asks their browser’s maker, such as Apple or Google, to notify them. That company sees your IP address and when you write, but no names or texts.')}
      </p>
      <div className="account-buttons">
        <Button look="primary" onClick={() => answer(true)}>{t('Turn on')}</Button>
        <Button look="quiet" onClick={() => answer(false)}>{t('No, thanks')}</Button>
      </div>
    </section>
  )
}
