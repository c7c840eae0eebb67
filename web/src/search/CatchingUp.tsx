import { useStore } from '../shell/context'
import { harmlessName } from '../text/harmless'
import { t } from '../words/words'

/** Names the searched chats whose messages are still arriving. */
export function CatchingUp({ everywhere }: { everywhere: boolean }) {
  const rooms = useStore((state) => state.rooms)
  const selected = useStore((state) => state.selected)
  return Object.values(rooms).map(({ chat: { id, title, catching_up: progress } }) => progress !== undefined && (everywhere || id === selected) && (
    <p key={id} className="hint"><bdi>{harmlessName(title)}</bdi> · {t('Catching up')}: {t('{done} of {total}', { done: progress.done, total: progress.total })}</p>
  ))
}
