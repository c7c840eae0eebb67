import { useAccount } from '../account/useAccount'
import { useStore } from '../state/context'
import { t } from '../words/words'

/** Says what the 24 words have brought back, and what is left to do. */
export function Recovered() {
  const account = useAccount()?.account
  const isReturning = useStore((state) => state.returning.length > 0)
  if (account?.restore_cut_short === true) {
    return <p className="card recovered" role="alert">{t('Restoring your backup was cut short. Choose “I already use DeMes” to repeat it.')}</p>
  }
  if (account?.recovered !== true || isReturning) return null
  return (
    <section className="card recovered" aria-labelledby="recovered">
      <h2 id="recovered">{t('Your account is restored')}</h2>
      <p>{t('The 24 words don’t contain your chats. To get them back:')}</p>
      <ol>
        <li>{t('Ask someone for an invite link, and paste it below.')}</li>
        <li>{t('Remove your lost device under “Settings”. Its other chats with these people then come here by themselves.')}</li>
        <li>{t('Ask for invite links to the remaining chats.')}</li>
      </ol>
      <p className="hint">{t('If you have a backup file, choose “I already use DeMes” again: it brings back your chats without invites.')}</p>
    </section>
  )
}
