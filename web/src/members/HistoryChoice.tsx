/** The setting "New members see earlier messages". It is the default of new invites. */
import type { Chat } from '../api/types'
import { MessageCount } from '../imports/MessageCount'
import { type GuestsRead, guestsRead } from '../state/invites'
import { Button } from '../ui/Button'
import { t, type Text } from '../words/words'
import { SharingLinks } from './SharingLinks'

const SENTENCES: Record<GuestsRead, Text> = {
  history: 'New members see earlier messages',
  past: 'New members see only imports and the first messages',
  nothing: 'New members see no earlier messages',
}

export function HistorySwitch({ isOn, onChange }: { isOn: boolean; onChange: (isOn: boolean) => void }) {
  return (
    <label className="check">
      <input type="checkbox" checked={isOn} onChange={(event) => onChange(event.target.checked)} />
      <span>{t(SENTENCES.history)}</span>
    </label>
  )
}

/** What guests get although the switch is off. */
function exception(chat: Chat): string | null {
  if (chat.next_sees_all === true) return t('First guest sees everything.')
  return guestsRead(chat) === 'past' ? t('Now: imports, first messages.') : null
}

interface HistoryChoiceProps {
  chat: Chat
  /** The user's choice, which the node may not have confirmed yet. */
  isOn: boolean
  canChange: boolean
  explains?: boolean
  onChange: (isOn: boolean) => void
}

/** Shows the setting to a member, and lets an admin change it. */
export function HistoryChoice({ chat, isOn, canChange, explains = false, onChange }: HistoryChoiceProps) {
  const hint = canChange ? !isOn && exception(chat) : t(SENTENCES[guestsRead(chat)])
  const shared = isOn || chat.next_sees_all === true ? 'history' : guestsRead(chat)
  return (
    <div>
      {canChange && <HistorySwitch isOn={isOn} onChange={onChange} />}
      {typeof hint === 'string' && <p className="hint">{hint}</p>}
      {shared !== 'nothing' && <MessageCount chat={chat} of={shared} />}
      {canChange && guestsRead(chat) === 'nothing' && <SharingLinks chat={chat.id} />}
      {explains && <p className="hint">{t('This is the default for new invite links. Open links keep what they share, and any member can pass on what they have.')}</p>}
      {explains && canChange && guestsRead(chat) === 'past' && <Button onClick={() => onChange(false)}>{t('Share no earlier messages')}</Button>}
    </div>
  )
}
