import { useStore } from '../state/context'
import { chatTitle } from '../state/directory'
import type { State } from '../state/state'
import { inSentence, t } from '../words/words'

/** The chats for which this browser wants pushes, and in which no member has agreed to send them. */
export const unwokenChats = ({ rooms }: State) =>
  Object.values(rooms).map(({ chat }) => chat).filter(({ woken, phase, members }) => woken === 'nobody' && phase === 'live' && members.length > 1)

/** Names those chats, if there are any. */
export function NobodyWakes() {
  const chats = useStore((state) => unwokenChats(state).map((chat) => inSentence(chatTitle(state.rooms, chat))).join(', '))
  return chats !== '' && <p role="status">{t('Nobody in {chats} notifies you yet while DeMes is closed. Ask a member who has installed DeMes to turn on “Wake members who use a browser” in their network settings.', { chats })}</p>
}
