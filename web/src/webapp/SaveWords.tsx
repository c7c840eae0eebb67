import { type ReactNode, useState } from 'react'
import { ServerFilePart } from '../account/ServerFilePart'
import { useAccount } from '../account/useAccount'
import { WordsPart } from '../account/WordsPart'
import { useStore } from '../state/context'
import { storedAnswers } from '../state/storage'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { shared } from '../ui/shared'
import { t } from '../words/words'

const QUESTION = 'words in a browser'

/** The list and a chat on a narrow screen each show the hint. */
const isAnswered = shared(storedAnswers.get(QUESTION))

function answer(): void {
  storedAnswers.set(QUESTION)
  isAnswered.set(true)
}

/** Leads a browser's user to save the 24 words, once a conversation has enough messages. Otherwise it shows its children. */
export function SaveWords({ minMessages = 1, children }: { minMessages?: number; children?: ReactNode }) {
  const state = useAccount()
  const [open, setOpen] = useState(false)
  const hasTalked = useStore(({ rooms }) => Object.values(rooms).some(({ chat }) => chat.position >= minMessages && chat.members.length > 1))
  const isDue = !isAnswered.useValue() && hasTalked
  if (!isDue || state?.account.has_words !== true || state.account.words_saved) return children
  return (
    <aside className="list-hint" aria-label={t('Your 24 words')}>
      <p><strong>{t('Write down your 24 words.')}</strong> {t('If this browser deletes its data, they bring you back as the same person.')}</p>
      <div className="account-buttons">
        <Button look="primary" aria-haspopup="dialog" onClick={() => setOpen(true)}>{t('Show words')}</Button>
        <Button look="quiet" onClick={answer}>{t('Not now')}</Button>
      </div>
      <Dialog open={open} onClose={() => setOpen(false)} title={t('Backup')}>
        <WordsPart account={state.account} lock={state.lock} onDone={answer} />
        <ServerFilePart account={state.account} onChanged={state.refresh} />
      </Dialog>
    </aside>
  )
}
