import { useStore } from '../state/context'
import { chatTitle } from '../state/directory'
import { t } from '../words/words'

/** Names the searched chats whose messages are still arriving. */
export function CatchingUp({ everywhere }: { everywhere: boolean }) {
  const rooms = useStore((state) => state.rooms)
  const selected = useStore((state) => state.selected)
  return Object.values(rooms).map(({ chat }) => {
    const isSearched = everywhere || chat.id === selected
    if (!isSearched || chat.catching_up === undefined) return null
    const { done, total } = chat.catching_up
    return <p key={chat.id} className="hint"><bdi>{chatTitle(rooms, chat)}</bdi> · {t('Catching up')}: {t('{done} of {total}', { done, total })}</p>
  })
}
