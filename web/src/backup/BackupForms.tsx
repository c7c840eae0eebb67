import { type ReactNode, useId, useState } from 'react'
import { checkPassphrase, NewPassphrase } from '../account/PassphrasePart'
import { useRequest } from '../account/useRequest'
import type { Passphrases } from '../api/backupFile'
import type { BackupSchedule, Lock } from '../api/types'
import { useSession } from '../state/context'
import { formatNumber } from '../text/time'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

interface PassphraseFormProps {
  lock: Lock
  action: string
  /** Fields before the passphrases. Without any, the passphrase gets the focus. */
  children?: ReactNode
  onSubmit: (passphrases: Passphrases) => Promise<void>
  onCancel: () => void
}

/** Asks for the passphrase of a backup, and for the profile's if it has one. */
export function PassphraseForm({ lock, action, children, onSubmit, onCancel }: PassphraseFormProps) {
  const [current, setCurrent] = useState('')
  const [next, setNext] = useState('')
  const [again, setAgain] = useState('')
  const { problem, run } = useRequest()
  const submit = () => run(() => onSubmit({ passphrase: next, current: lock.has_passphrase ? current : undefined }))
  const first = children === undefined
  return (
    <Form className="stack" {...checkPassphrase(next, again, lock.has_passphrase ? current : undefined)} onSubmit={submit}>
      {children}
      {lock.has_passphrase && (
        <Field label={t('Current passphrase')} type="password" value={current} onChange={setCurrent} autoComplete="current-password" autoFocus={first} />
      )}
      <NewPassphrase label={t('Passphrase for the backup')} value={next} again={again} onChange={setNext} onAgain={setAgain} autoFocus={first && !lock.has_passphrase} />
      <p className="hint">{t('Write it down. Without it, no one can open the backup.')}</p>
      <ProblemText problem={problem} />
      <div className="account-buttons">
        <Submit>{action}</Submit>
        <Button look="quiet" onClick={onCancel}>{t('Cancel')}</Button>
      </div>
    </Form>
  )
}

const USUAL: BackupSchedule = { every: 'daily', folder: '~/DeMes backups', keep: 3 }
const KEPT: readonly number[] = [1, 2, 3, 5, 7, 14, 30]

/** Sets up automatic backups, or changes them. */
export function ScheduleForm({ lock, before = USUAL, onClose }: { lock: Lock; before?: BackupSchedule; onClose: () => void }) {
  const { api } = useSession()
  const [folder, setFolder] = useState(before.folder)
  const [weekly, setWeekly] = useState(before.every === 'weekly')
  const [keep, setKeep] = useState(before.keep)
  const id = useId()
  const save = async (passphrases: Passphrases) => {
    await api.scheduleBackups({ every: weekly ? 'weekly' : 'daily', folder: folder.trim(), keep, ...passphrases })
    onClose()
  }
  return (
    <PassphraseForm lock={lock} action={t('Turn on and back up')} onSubmit={save} onCancel={onClose}>
      <Field
        label={t('Folder for backups')} hint={t('On the computer that runs DeMes. Choose another disk, or a folder that is copied elsewhere.')}
        value={folder} onChange={setFolder} dir="ltr" autoComplete="off" spellCheck={false} required autoFocus
      />
      <div className="backup-choices">
        <div className="field">
          <label htmlFor={`${id}-every`}>{t('How often')}</label>
          <select id={`${id}-every`} className="input" value={weekly ? 'weekly' : 'daily'} onChange={(event) => setWeekly(event.target.value === 'weekly')}>
            <option value="daily">{t('Every day')}</option>
            <option value="weekly">{t('Every week')}</option>
          </select>
        </div>
        <div className="field">
          <label htmlFor={`${id}-keep`}>{t('Backups to keep')}</label>
          <select id={`${id}-keep`} className="input" value={keep} onChange={(event) => setKeep(Number(event.target.value))}>
            {[...new Set([...KEPT, before.keep])].toSorted((a, b) => a - b).map((n) => <option key={n} value={n}>{formatNumber(n)}</option>)}
          </select>
        </div>
      </div>
    </PassphraseForm>
  )
}
