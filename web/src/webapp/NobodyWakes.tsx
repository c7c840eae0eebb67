import { useStore } from '../state/context'
import { chatTitle } from '../state/directory'
import type { State } from '../state/state'
import { inSentence, t } from '../words/words'

/** The chats for which this browser wants pushes, and which have no server to send them. */
export const unwokenChats = ({ rooms }: State) =>
  Object.values(rooms).map(({ chat }) => chat).filter(({ woken, phase, members }) => woken === 'nobody' && phase === 'live' && members.length > 1)

/** Names those chats, if there are any. */
export function NobodyWakes() {
  const chats = useStore((state) => unwokenChats(state).map((chat) => inSentence(chatTitle(state.rooms, chat))).join(', '))
  return chats !== '' && <p role="status">{t('While DeMes is closed, you get no notifications from {chats}. Only a chat’s own server can send them. Open DeMes to see new messages.', { chats })}</p>
}
