import { useSession, useStore } from '../state/context'
import { Button } from '../ui/Button'
import { t } from '../words/words'

/** Takes the place of the text field in a chat that another has replaced. */
export function SuccessorBar({ successor }: { successor: string }) {
  const session = useSession()
  const carriesInvitations = useStore((state) => state.rooms[successor]?.chat.invited !== undefined)
  return (
    <div className="chat-over chat-blocked">
      <p>
        <strong>{t('This group has started anew.')}</strong>{' '}
        {carriesInvitations && t('Stay in this chat until everybody has joined the new one.')}
      </p>
      <Button look="primary" onClick={() => session.select(successor)}>{t('Open the new group')}</Button>
    </div>
  )
}
