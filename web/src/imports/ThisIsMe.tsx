import { useState } from 'react'
import type { Import } from '../api/imports'
import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { accountOf } from '../state/people'
import { harmlessName } from '../text/harmless'
import { formatNumber } from '../text/time'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'
import { wholeOf } from './describe'

/** Lets the user say which of an import's names is theirs. */
export function ThisIsMe({ chat, past }: { chat: Chat; past: Import }) {
  const session = useSession()
  const [name, setName] = useState<string | null>(null)
  const authors = wholeOf(past).authors.toSorted((a, b) => a.name.localeCompare(b.name))
  const current = authors.find((one) => (chat.desk.past_name === undefined ? one.account === accountOf(chat, chat.me) : one.name === chat.desk.past_name))
  return (
    <>
      <Button look="quiet" onClick={() => setName(current?.name ?? '')}>{t('This is me…')}</Button>
      <ConfirmDialog
        open={name !== null} title={t('Which name is yours?')} description={t('Your devices show these messages as yours. Nothing changes for the others.')}
        action={t('Save')} look="primary" onConfirm={() => session.attempt(session.api.setDesk(chat.id, { past_name: name ?? '' }))} onClose={() => setName(null)}
      >
        <select className="input" aria-label={t('Which name is yours?')} value={name ?? ''} onChange={(event) => setName(event.target.value)}>
          <option value="">{t('As imported')}</option>
          {authors.map((one) => <option key={one.name} value={one.name}>{harmlessName(one.name)} ({formatNumber(one.messages)})</option>)}
        </select>
      </ConfirmDialog>
    </>
  )
}
