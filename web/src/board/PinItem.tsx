import type { Chat, Message } from '../api/types'
import { useSession } from '../state/context'
import { MenuItem } from '../ui/Menu'
import { t } from '../words/words'

/** The item in a message's menu that pins it for everyone, or unpins it. */
export function PinItem({ chat, message }: { chat: Chat; message: Message }) {
  const session = useSession()
  if (chat.may_pin !== true) return null
  const pinned = chat.pins?.includes(message.id) === true
  return <MenuItem icon="pin" onClick={() => void session.attempt(session.api.pin(chat.id, message.id, !pinned))}>{pinned ? t('Unpin') : t('Pin')}</MenuItem>
}
