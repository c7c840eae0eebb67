import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { t } from '../words/words'
import { KnownPeople } from './KnownPeople'

/** Adds people to a chat who share another one with the user. They need no link. */
export function AddKnown({ chat }: { chat: Chat }) {
  const session = useSession()
  return (
    <KnownPeople
      title={t('Add people you know')}
      outside={chat}
      label={(name) => t('Add {name}', { name })}
      onChoose={(account) => void session.attempt(session.api.addPeople(chat.id, [account]))}
    />
  )
}
