/** Shows which servers have the account file, and lets the user withdraw it. */
import type { Account } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { problemText } from '../words/fromNode'
import { t } from '../words/words'
import { useRequest } from './useRequest'

type ServerState = NonNullable<NonNullable<Account['server_file']>['servers']>[number]

function describe({ origin, problem, waits, stored_at }: ServerState): string | null {
  const { host } = new URL(origin)
  if (problem !== undefined) return `${host}: ${problemText(problem)}`
  if (waits === true) return t('Waiting for {host}…', { host })
  return stored_at === undefined ? null : t('{host} has your list of chats.', { host })
}

export function ServerFilePart({ account, onChanged }: { account: Account; onChanged: () => void }) {
  const { api } = useSession()
  const { problem, busy, run } = useRequest()
  const file = account.server_file
  if (file === undefined || !account.has_words || account.revoked === true) return null
  const choose = (use: boolean) => void run(() => api.setServerFile(use).then(onChanged))
  const states = (file.servers ?? []).map(describe).filter((text) => text !== null)
  return (
    <section className="account-part" aria-labelledby="account-server-file">
      <h3 id="account-server-file">{t('Your chats on a new phone')}</h3>
      <p>{t('Your group’s server can store your list of chats, locked with your 24 words. On a new phone, you then open the server’s address and type the words.')}</p>
      <p><strong>{t('Whoever has your words can then find your chats.')}</strong> {t('Notes and imports come back only from a backup file.')}</p>
      <div role="status">{[...new Set(states)].map((text) => <p key={text} className="hint">{text}</p>)}</div>
      <ProblemText problem={problem} />
      <div className="account-buttons">
        {file.use !== true && <Button look="primary" disabled={busy} onClick={() => choose(true)}>{t('Store the list')}</Button>}
        {file.use === true && <Button disabled={busy} onClick={() => choose(false)}>{t('Withdraw the list')}</Button>}
      </div>
    </section>
  )
}
