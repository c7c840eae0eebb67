import type { Chat } from '../api/types'
import { useChatTitle, usePersonName, useStore } from '../state/context'
import { people } from '../state/people'
import { formatList } from '../text/time'
import { t, tRich } from '../words/words'

interface NoteProps {
  old: Chat
  without: readonly string[]
}

function Note({ old, without }: NoteProps) {
  const nameOf = usePersonName()
  const title = <bdi>{useChatTitle(old)}</bdi>
  const names = people(old, old.me).filter(({ account }) => without.includes(account)).map(({ primary }) => nameOf(primary))
  return (
    <p>
      {tRich('It is a new start of {title}, with that person as its admin.', { title })}{' '}
      {names.length > 0 && <strong>{t('Left out: {names}.', { names: formatList(names) })}</strong>}
    </p>
  )
}

/** Says in a request which of the user's chats it replaces, and who is left out. The names are those of the old chat. */
export function AnewNote({ anew }: { anew: NonNullable<Chat['anew']> }) {
  const old = useStore((state) => state.rooms[anew.chat]?.chat)
  return old === undefined ? null : <Note old={old} without={anew.without ?? []} />
}
