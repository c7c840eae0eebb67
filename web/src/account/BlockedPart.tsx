import { useEffect, useId, useState } from 'react'
import type { Blocked } from '../api/types'
import { useSession } from '../state/context'
import { Namesakes } from '../text/namesakes'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { useRequest } from './useRequest'

/** How many characters of an account stand for a person whose name is not known. */
const SHORT_ID = 8

/** The people whom the user has blocked, also those of no chat any more. */
export function BlockedPart() {
  const { api } = useSession()
  const [blocked, setBlocked] = useState<Blocked[] | null>(null)
  const { problem, busy, run } = useRequest()
  const id = useId()
  useEffect(() => void run(async () => setBlocked(await api.blocked())), [api, run])
  if (blocked === null) return <ProblemText problem={problem} />
  const known = new Namesakes(blocked.map(({ account, name }) => [account, name]))
  return (
    <section className="account-part" aria-labelledby={id}>
      <h3 id={id}>{t('Blocked people')}</h3>
      {blocked.length === 0 && <p>{t('Nobody is blocked. You can block someone in a chat’s list of members.')}</p>}
      {blocked.map(({ account, name }) => (
        <Button key={account} icon="block" disabled={busy} onClick={() => void run(async () => setBlocked(await api.setBlocked(account, false)))}>
          {t('Unblock {name}', { name: name === '' ? account.slice(0, SHORT_ID) : known.label(account, name) })}
        </Button>
      ))}
      <ProblemText problem={problem} />
    </section>
  )
}
