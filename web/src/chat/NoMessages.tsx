import type { Chat } from '../api/types'
import { t } from '../words/words'

/** Says why a chat shows no messages. While earlier ones are coming, a banner says so, and a gap has its own line. */
export function NoMessages({ chat }: { chat: Chat }) {
  if (chat.history !== undefined || chat.gaps !== undefined) return null
  const words = chat.position === 0
    ? t('No messages yet. Say hello!')
    : (chat.cleared ?? 0) > 0 ? t('You have cleared the history on this device.') : t('Messages from before you joined are not shown. New ones appear here.')
  return <p className="quiet">{words}</p>
}
