import type { Message } from '../api/types'
import { useSession } from '../state/context'
import { isReadable } from '../state/rights'
import { Icon } from '../ui/Icon'
import { MenuItem } from '../ui/Menu'
import { t } from '../words/words'

/** Returns what stars a message, or removes its star. */
export function useToggleStar(): (message: Message) => void {
  const session = useSession()
  return (message) => void (isReadable(message) && session.attempt(session.api.star(message.chat, message.id, message.starred !== true)))
}

/** The item in a message's menu. */
export function StarItem({ message }: { message: Message }) {
  const toggle = useToggleStar()
  if (!isReadable(message)) return null
  return <MenuItem icon="star" keys="S" onClick={() => toggle(message)}>{message.starred === true ? t('Remove star') : t('Star')}</MenuItem>
}

/** The sign beside the time of a starred message. */
export function StarSign({ message }: { message: Message }) {
  if (message.starred !== true || message.deleted === true) return null
  return <span className="star-sign" role="img" aria-label={t('starred')}><Icon name="star" /></span>
}
