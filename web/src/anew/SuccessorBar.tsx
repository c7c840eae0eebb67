import { type ReactNode, useState } from 'react'
import { useSession, useStore } from '../state/context'
import { Button } from '../ui/Button'
import { t } from '../words/words'

interface SuccessorBarProps {
  successor: string
  /** The user has begun to reply or to edit. */
  isWriting: boolean
  children: ReactNode
}

/** Takes the place of the text field in a chat that another has replaced. The warning stays while the user writes anyway. */
export function SuccessorBar({ successor, isWriting, children }: SuccessorBarProps) {
  const session = useSession()
  const [insists, setInsists] = useState(false)
  const carriesInvitations = useStore((state) => state.rooms[successor]?.chat.invited !== undefined)
  const showsField = insists || isWriting
  return (
    <>
      <div className="chat-over chat-blocked">
        <p>
          <strong>{t('This group has started anew.')}</strong> {t('Whoever was left out still reads what you write here.')}{' '}
          {carriesInvitations && t('Stay in this chat until everybody has joined the new one.')}
        </p>
        <Button look="primary" onClick={() => session.select(successor)}>{t('Open the new group')}</Button>
        {!showsField && <Button onClick={() => setInsists(true)}>{t('Write here anyway')}</Button>}
      </div>
      {showsField && children}
    </>
  )
}
