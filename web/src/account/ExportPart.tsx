import { type FormEvent, useState } from 'react'
import type { Lock } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { download } from '../ui/download'
import { Field } from '../ui/Field'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { isGood, NewPassphrase } from './PassphrasePart'
import { useRequest } from './useRequest'

function ExportForm({ lock, onClose }: { lock: Lock; onClose: () => void }) {
  const session = useSession()
  const [current, setCurrent] = useState('')
  const [next, setNext] = useState('')
  const [again, setAgain] = useState('')
  const { problem, busy, run } = useRequest()
  const save = (event: FormEvent) => {
    event.preventDefault()
    void run(async () => {
      const file = await session.api.exportAccount(next, lock.has_passphrase ? current : undefined)
      download(file.name, Uint8Array.from(atob(file.file), (letter) => letter.charCodeAt(0)))
      onClose()
    })
  }
  return (
    <form className="stack" onSubmit={save}>
      {lock.has_passphrase && (
        <Field label={t('Current passphrase')} type="password" value={current} onChange={setCurrent} autoComplete="current-password" />
      )}
      <NewPassphrase label={t('Passphrase for the file')} value={next} again={again} onChange={setNext} onAgain={setAgain} />
      <ProblemText problem={problem} />
      <div className="account-buttons">
        <Button look="primary" type="submit" disabled={busy || !isGood(next, again) || (lock.has_passphrase && current === '')}>{t('Save file')}</Button>
        <Button look="quiet" onClick={onClose}>{t('Cancel')}</Button>
      </div>
    </form>
  )
}

/** Saves the account to a file with a passphrase of its own. */
export function ExportPart({ lock, onDone }: { lock: Lock; onDone: () => void }) {
  const [open, setOpen] = useState(false)
  const close = () => {
    setOpen(false)
    onDone()
  }
  return (
    <section className="account-part" aria-labelledby="account-export">
      <h3 id="account-export">{t('Account file')}</h3>
      <p>
        {t('An encrypted copy of your account, your verified members and your list of chats, without messages. To use it on another device, choose “I already use DeMes” there.')}
      </p>
      {open ? <ExportForm lock={lock} onClose={close} /> : <Button icon="down" onClick={() => setOpen(true)}>{t('Create account file')}</Button>}
    </section>
  )
}
