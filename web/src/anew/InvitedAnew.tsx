import type { Chat } from '../api/types'
import { usePersonName, useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t, tRich } from '../words/words'

/** Warns in a group that one of its members has invited the user to a new start of it. */
export function InvitedAnew({ fresh: { id, request } }: { fresh: Chat }) {
  const session = useSession()
  const nameOf = usePersonName()
  if (request === undefined) return null
  return (
    <div className="banner">
      <Icon name="info" />
      <div className="banner-words">
        <p>{tRich('{name} has started this group anew. Those who are left out can still read what you write here.', { name: <bdi>{nameOf(request)}</bdi> })}</p>
        <div className="banner-actions"><Button onClick={() => session.select(id)}>{t('Open the new group')}</Button></div>
      </div>
    </div>
  )
}
