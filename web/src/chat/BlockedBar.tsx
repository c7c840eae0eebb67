import type { Chat } from '../api/types'
import { useSession, usePersonName } from '../state/context'
import { people } from '../state/people'
import { Button } from '../ui/Button'
import { t } from '../words/words'

/** Takes the place of the text field in a chat whose other members are all blocked. */
export function BlockedBar({ chat }: { chat: Chat }) {
  const nameOf = usePersonName()
  const session = useSession()
  return (
    <div className="chat-over chat-blocked">
      <p>{t('Blocked. New messages in this chat are discarded.')}</p>
      {people(chat, chat.me).filter((person) => !person.you).map(({ account, primary }) => (
        <Button key={account} onClick={() => void session.attempt(session.api.setBlocked(account, false))}>
          {t('Unblock {name}', { name: nameOf(primary) })}
        </Button>
      ))}
    </div>
  )
}
