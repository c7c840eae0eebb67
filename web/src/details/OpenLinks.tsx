import { useCallback, useEffect, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Chat, OpenInvite } from '../api/types'
import { useSession } from '../state/context'
import { isGroup } from '../state/partner'
import { displayName } from '../text/namesakes'
import { fullTime } from '../text/time'
import { Button } from '../ui/Button'
import { Name } from '../ui/Name'
import { ProblemText } from '../ui/ProblemText'
import { t, tRich } from '../words/words'

function invitees(link: OpenInvite) {
  if (link.for !== undefined) return tRich('For {name}', { name: <Name>{link.for}</Name> })
  return link.keeper ? t('For one server') : t('For {n} people', { n: link.uses_left })
}

/** Lists the invite links that still work, and lets the user cancel them. */
export function OpenLinks({ chat, names }: { chat: Chat; names: Map<string, string> }) {
  const session = useSession()
  const [links, setLinks] = useState<OpenInvite[] | null>(null)
  const { problem, busy, run } = useRequest()
  const load = useCallback(async () => setLinks((await session.api.invites(chat.id)).invites), [session, chat.id])
  useEffect(() => void run(load), [run, load, chat]) // whatever changes the chat may use, add or cancel a link
  const cancel = async (link: OpenInvite) => {
    if (await session.attempt(session.api.cancelInvite(chat.id, link.id))) session.toast(t('Link cancelled'))
    await run(load)
  }
  if (!isGroup(chat) && (links ?? []).length === 0) return null
  return (
    <section className="details-part" aria-labelledby="open-links" aria-busy={busy}>
      <h3 id="open-links">{t('Invite links')}</h3>
      {links?.length === 0 && <p className="hint">{t('No invite link is open.')}</p>}
      <ul className="members">
        {links?.map((link) => (
          <li className="member" key={link.id}>
            <span className="member-words" id={`link-${link.id}`}>
              <span>{tRich('Made by {name}', { name: <Name>{displayName(names, link.by)}</Name> })}</span>
              <span className="hint">{invitees(link)} · {t('until {date}', { date: fullTime(link.expires_at) })}</span>
              <span className="hint">{link.history ? t('Shares earlier messages') : t('Doesn’t share earlier messages')}</span>
            </span>
            {link.can_cancel && <Button aria-describedby={`link-${link.id}`} onClick={() => void cancel(link)}>{t('Cancel link')}</Button>}
          </li>
        ))}
      </ul>
      <ProblemText problem={problem} />
    </section>
  )
}
