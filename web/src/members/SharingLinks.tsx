import { useCallback, useEffect, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { OpenInvite } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

/** Warns of open links that share earlier messages although the setting is off, and lets an admin cancel them. */
export function SharingLinks({ chat }: { chat: string }) {
  const session = useSession()
  const [links, setLinks] = useState<OpenInvite[]>([])
  const { problem, busy, run } = useRequest()
  const load = useCallback(async () => {
    const { invites } = await session.api.invites(chat)
    setLinks(invites.filter((link) => link.past === true && link.for === undefined))
  }, [session, chat])
  useEffect(() => void run(load), [run, load])
  const cancel = async () => {
    await Promise.all(links.map(({ id }) => session.api.cancelInvite(chat, id)))
    await load()
  }
  if (links.length === 0) return null
  return (
    <div className="stack-small">
      <p className="hint" role="status">{t('Older links still share earlier messages.')}</p>
      <Button disabled={busy} onClick={() => void run(cancel)}>{t('Cancel those links')}</Button>
      <ProblemText problem={problem} />
    </div>
  )
}
