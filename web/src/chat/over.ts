import type { Chat } from '../api/types'
import { t } from '../words/words'

/** Says why the user is no longer in a chat. */
export function whyOver(chat: Chat): string {
  if (chat.problem?.code === 'device-revoked') return t('This device was removed from your account')
  if (chat.problem?.code === 'restored') return t('Read-only, from a backup')
  return chat.phase === 'left' ? t('You left this chat') : t('You were removed from this chat')
}
