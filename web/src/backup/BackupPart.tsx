import { useEffect, useId, useRef, useState } from 'react'
import { useRequest } from '../account/useRequest'
import { inApp } from '../android/port'
import type { Passphrases } from '../api/backupFile'
import { ApiError } from '../api/request'
import type { Backups, Lock } from '../api/types'
import { sizeText } from '../files/size'
import { saveFile } from '../save/save'
import { useCan, useSession } from '../state/context'
import { fullTime } from '../text/time'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { problemText } from '../words/fromNode'
import { t } from '../words/words'
import { PassphraseForm, ScheduleForm } from './BackupForms'
import { useBackups } from './useBackups'

/** Says how the last backup went, and how far the next one is. */
function Standing({ backups: { running, last, failure } }: { backups: Backups }) {
  return (
    <div className="backup-standing" role="status">
      {running !== undefined && (
        <>
          <p>{t('Backing up…')}</p>
          <progress className="meter" max={Math.max(running.total, 1)} value={running.done} aria-label={t('Backing up…')} />
        </>
      )}
      {running === undefined && failure !== undefined && (
        <p className="inline-problem">
          <strong>{t('The backup of {time} failed.', { time: fullTime(failure.at) })}</strong> {problemText(failure.problem)}
        </p>
      )}
      {running === undefined && (
        <p>{last === undefined ? t('No backup has been made on this device yet.') : t('Last backup: {time} ({size})', { time: fullTime(last.at), size: sizeText(last.size) })}</p>
      )}
      {running === undefined && last?.missing_files !== undefined && (
        <p className="hint">{t('Files that it lacks, because this device doesn’t have them: {n}', { n: last.missing_files })}</p>
      )}
    </div>
  )
}

/** Says when and where backups are made. */
function Planned({ backups: { schedule, next_at: next, running } }: { backups: Backups }) {
  if (schedule === undefined) return null
  return (
    <div className="backup-standing">
      <p>{t(schedule.every === 'weekly' ? 'Backed up every week to:' : 'Backed up every day to:')}</p>
      <code dir="ltr">{schedule.folder}</code>
      {next !== undefined && running === undefined && <p className="hint">{t('Next: {time}, or when DeMes runs again.', { time: fullTime(next) })}</p>}
    </div>
  )
}

/** Saves a backup through the browser. It is called off when the form or the dialog closes. */
function useSaving(onSaved: () => void) {
  const session = useSession()
  const { api } = session
  const [saving, setSaving] = useState<AbortController | null>(null)
  useEffect(() => () => saving?.abort(), [saving])
  const save = async (passphrases: Passphrases) => {
    const request = new AbortController()
    setSaving(request)
    try {
      const file = await api.makeBackup(passphrases, request.signal)
      const isSaved = file.content === null || (await saveFile(file.name, file.content))
      if (!isSaved) return
      await session.attempt(api.confirmBackup())
      onSaved()
    } catch (error) {
      // The node breaks the connection if it fails on the way, and then says why.
      const failure = error instanceof ApiError && error.problem.code === 'unreachable' ? (await api.backups()).failure : undefined
      if (!request.signal.aborted) throw failure === undefined ? error : new ApiError(failure.problem)
    } finally {
      setSaving(null)
    }
  }
  return { save, saving: saving !== null, stop: () => setSaving(null) }
}

/** Backs up the account with all messages and files: now, or on a schedule. */
export function BackupPart({ lock }: { lock: Lock }) {
  const { api } = useSession()
  const [form, setForm] = useState<'save' | 'schedule' | null>(null)
  const title = useRef<HTMLHeadingElement>(null)
  const close = () => {
    setForm(null)
    title.current?.focus() // what had the focus goes
  }
  const { save, saving, stop } = useSaving(close)
  const backups = useBackups(saving)
  const { problem, run } = useRequest()
  const id = useId()
  const canSchedule = useCan('backup_schedule') && !inApp()
  const scheduled = backups?.schedule !== undefined
  return (
    <section className="account-part" aria-labelledby={id}>
      <h3 id={id} ref={title} tabIndex={-1} className="backup-title">{t('Backup')}</h3>
      <p>{t('An encrypted copy of your account, messages and files, without disappearing messages. To restore it, choose “I already use DeMes” on a new device. No other member has to be online.')}</p>
      {backups !== null && <Standing backups={backups} />}
      {backups !== null && form === null && <Planned backups={backups} />}
      {form === 'save' && <PassphraseForm lock={lock} action={t('Save file')} onSubmit={save} onCancel={() => { stop(); close() }} />}
      {form === 'schedule' && <ScheduleForm lock={lock} before={backups?.schedule} onClose={close} />}
      <ProblemText problem={problem} />
      {form === null && (
        <div className="account-buttons">
          {scheduled && <Button onClick={() => void run(async () => { await api.runBackupSchedule() })}>{t('Back up now')}</Button>}
          <Button icon="down" onClick={() => setForm('save')}>{t('Save a backup')}</Button>
          {canSchedule && <Button icon="clock" onClick={() => setForm('schedule')}>{t(scheduled ? 'Change schedule' : 'Back up automatically')}</Button>}
          {scheduled && <Button look="quiet" onClick={() => void run(async () => { await api.endBackupSchedule(); close() })}>{t('Turn off schedule')}</Button>}
        </div>
      )}
    </section>
  )
}
