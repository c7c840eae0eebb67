import type { Chat } from '../api/types'
import { currentNotifications, notificationChange, notificationOptions } from '../chat/muting'
import { useSession } from '../state/context'
import { Fold } from '../ui/Fold'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

/** Chooses which messages of a chat notify the user. */
export function Mute({ chat: { id, desk } }: { chat: Chat }) {
  const session = useSession()
  const options = notificationOptions(desk)
  const current = currentNotifications(desk)
  const chosen = current === 'none' ? t('Muted') : options.find(({ value }) => value === current)?.label
  return (
    <Fold icon={current === 'all' ? 'bell' : 'mute'} title={t('Mute this chat')} hint={current === 'all' ? undefined : chosen}>
      <div className="row-buttons">
        {options.map(({ value, label, icon }) => (
          <button
            key={value} type="button" className="row-button" aria-pressed={value === current}
            onClick={() => void session.attempt(session.api.setDesk(id, notificationChange(value, Date.now())))}
          >
            <Icon name={icon} /><span className="member-words">{label}</span>{value === current && <Icon name="check" />}
          </button>
        ))}
      </div>
    </Fold>
  )
}
