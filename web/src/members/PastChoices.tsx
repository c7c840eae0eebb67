import { useId } from 'react'
import type { Chat } from '../api/types'
import type { GuestsRead } from '../state/invites'
import { people } from '../state/people'
import { t } from '../words/words'

interface PastChoicesProps {
  chat: Chat
  value: GuestsRead
  onChange: (value: GuestsRead) => void
}

/** Chooses which earlier messages guests get. The first guest of a chat always gets what its founder wrote alone. */
export function PastChoices({ chat, value, onChange }: PastChoicesProps) {
  const id = useId()
  const canWithhold = people(chat, chat.me).length > 1
  return (
    <div>
      {canWithhold && (
        <label className="check">
          <input type="checkbox" checked={value !== 'nothing'} aria-describedby={id} onChange={(event) => onChange(event.target.checked ? 'past' : 'nothing')} />
          <span>{t('Share imported chats and the first messages')}</span>
        </label>
      )}
      <label className="check">
        <input type="checkbox" checked={value === 'history'} aria-describedby={id} onChange={(event) => onChange(event.target.checked ? 'history' : 'past')} />
        <span>{t('Share everybody’s earlier messages')}</span>
      </label>
      <p id={id} className="hint">
        {value === 'history' && t('Your guests can then read what any member has written by the time they join. All members see who can.')}
        {value === 'past' && t('Guests see shared imports, and what was written before anybody joined.')}
        {value === 'nothing' && t('Guests with this link read from the moment they join.')}
      </p>
    </div>
  )
}
