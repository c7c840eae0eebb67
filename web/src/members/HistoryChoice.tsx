/** The setting "New members see earlier messages". It counts when somebody joins. */
import type { Chat } from '../api/types'
import { useSettings } from '../details/useSettings'
import { MessageCount } from '../imports/MessageCount'
import { canManage } from '../state/rights'
import { t } from '../words/words'

export function HistorySwitch({ isOn, onChange }: { isOn: boolean; onChange: (isOn: boolean) => void }) {
  return (
    <label className="check">
      <input type="checkbox" checked={isOn} onChange={(event) => onChange(event.target.checked)} />
      <span>{t('New members see earlier messages')}</span>
    </label>
  )
}

/** Shows the setting to a member, and lets an admin change it. */
export function HistoryChoice({ chat, canChange = canManage(chat, chat.me) }: { chat: Chat; canChange?: boolean }) {
  const { settings, change } = useSettings(chat)
  const isOn = settings.history === true
  return (
    <div>
      {canChange && <HistorySwitch isOn={isOn} onChange={(history) => void change({ history })} />}
      {!canChange && <p className="hint">{isOn ? t('New members see earlier messages') : t('New members see no earlier messages')}</p>}
      {isOn && <MessageCount chat={chat} of="history" />}
    </div>
  )
}
