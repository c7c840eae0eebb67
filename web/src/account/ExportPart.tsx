import { useState } from 'react'
import type { Lock } from '../api/types'
import { saveFile } from '../save/save'
import { useSession } from '../state/context'
import { fromBase64 } from '../text/bytes'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { checkPassphrase, NewPassphrase } from './PassphrasePart'
import { useRequest } from './useRequest'

function ExportForm({ lock, onClose }: { lock: Lock; onClose: () => void }) {
  const session = useSession()
  const [current, setCurrent] = useState('')
  const [next, setNext] = useState('')
  const [again, setAgain] = useState('')
  const { problem, run } = useRequest()
  const save = () => run(async () => {
    const file = await session.api.exportAccount(next, lock.has_passphrase ? current : undefined)
    if (await saveFile(file.name, new Blob([fromBase64(file.file)]))) onClose()
  })
  return (
    <Form className="stack" {...checkPassphrase(next, again, lock.has_passphrase ? current : undefined)} onSubmit={save}>
      {lock.has_passphrase && (
        <Field label={t('Current passphrase')} type="password" value={current} onChange={setCurrent} autoComplete="current-password" />
      )}
      <NewPassphrase label={t('Passphrase for the file')} value={next} again={again} onChange={setNext} onAgain={setAgain} />
      <ProblemText problem={problem} />
      <div className="account-buttons">
        <Submit>{t('Save file')}</Submit>
        <Button look="quiet" onClick={onClose}>{t('Cancel')}</Button>
      </div>
    </Form>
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
