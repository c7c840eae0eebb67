/** Drops files from this device to make room. Their messages stay. */
import { useEffect, useId, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { DropFiles, DroppedFile, DroppedFiles } from '../api/types'
import { useSession } from '../state/context'
import { harmlessFileName } from '../text/harmless'
import { formatDuration } from '../text/time'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { sizeText } from './size'

const DAY_S = 86_400
const AGES_IN_DAYS = [1, 7, 30, 90, 180, 365]
const USUAL_AGE = 90
/** How many names a list shows. */
const NAMED = 5

const withFate = ({ files }: DroppedFiles, fate: DroppedFile['fate']) => files.filter((file) => file.fate === fate && !file.dropped)
const counted = (files: readonly DroppedFile[]) => ({ n: files.length, size: sizeText(files.reduce((sum, { size }) => sum + size, 0)) })
const olderThan = (days: number): DropFiles => ({ before: new Date(Date.now() - days * DAY_S * 1000).toISOString() })

function Names({ files }: { files: readonly DroppedFile[] }) {
  const largest = files.slice(0, NAMED)
  return (
    <ul className="hint">
      {largest.map(({ chat, id, name }) => <li key={chat + id}><bdi>{harmlessFileName(name)}</bdi></li>)}
      {files.length > NAMED && <li>…</li>}
    </ul>
  )
}

/** Says what can become of the files that are still here. */
function Fates({ result }: { result: DroppedFiles }) {
  const elsewhere = withFate(result, 'elsewhere')
  const last = withFate(result, 'last_copy')
  const owed = withFate(result, 'owed')
  return (
    <>
      {elsewhere.length > 0 && <p>{t('{n} files ({size}) can be fetched again, while a server or a member keeps them.', counted(elsewhere))}</p>}
      {last.length > 0 && <><p>{t('{n} files ({size}) may be the last copies. No other member’s copy is confirmed.', counted(last))}</p><Names files={last} /></>}
      {owed.length > 0 && <p>{t('{n} files ({size}) stay, because somebody still waits for them.', counted(owed))}</p>}
    </>
  )
}

/** Shows what a choice would drop, drops what is safe, and then asks about the last copies. */
function Steps({ choice, onClose }: { choice: DropFiles; onClose: () => void }) {
  const { api } = useSession()
  const { problem, busy, run } = useRequest()
  const [result, setResult] = useState<DroppedFiles | null>(null)
  const [freed, setFreed] = useState<number | null>(null)
  useEffect(() => void run(async () => setResult(await api.storage.drop({ ...choice, dry_run: true }))), [api, run, choice])
  const drop = (request: DropFiles) => void run(async () => {
    const next = await api.storage.drop(request)
    setFreed((freed ?? 0) + next.freed)
    setResult(next)
  })
  const last = result === null ? [] : withFate(result, 'last_copy')
  const isFirstStep = freed === null && result !== null && last.length + withFate(result, 'elsewhere').length > 0
  const isSecondStep = freed !== null && last.length > 0
  return (
    <>
      <div role="status" className="stack-small">
        {busy && <progress aria-label={t('Make room')} />}
        {freed !== null && freed > 0 && <p>{t('{size} were freed.', { size: sizeText(freed) })}</p>}
        {result?.files.length === 0 && <p>{t('No such files are on this device.')}</p>}
        {result !== null && <Fates result={result} />}
      </div>
      <ProblemText problem={problem} />
      <div className="dialog-actions">
        {isSecondStep && (
          <Button look="danger" disabled={busy} onClick={() => drop({ ...choice, files: last.map(({ id }) => id), last_copies: true })}>
            {t('Remove the last copies too')}
          </Button>
        )}
        <Button onClick={onClose}>{isFirstStep ? t('Cancel') : t('Close')}</Button>
        {isFirstStep && <Button look="primary" disabled={busy} onClick={() => drop(choice)}>{t('Remove from this device')}</Button>}
      </div>
    </>
  )
}

function ByAge({ onClose }: { onClose: () => void }) {
  const [{ days, choice }, setAge] = useState(() => ({ days: USUAL_AGE, choice: olderThan(USUAL_AGE) }))
  const id = useId()
  const choose = (next: number) => setAge({ days: next, choice: olderThan(next) })
  return (
    <div className="stack">
      <div className="field">
        <label htmlFor={id}>{t('Files older than')}</label>
        <select id={id} className="input" value={days} onChange={(event) => choose(Number(event.target.value))}>
          {AGES_IN_DAYS.map((n) => <option key={n} value={n}>{formatDuration(n * DAY_S)}</option>)}
        </select>
      </div>
      <Steps key={days} choice={choice} onClose={onClose} />
    </div>
  )
}

/** Without a choice, the user chooses an age. */
export function DropDialog({ open, choice, onClose }: { open: boolean; choice?: DropFiles | null; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Make room')} description={t('This removes files only from this device. Their messages stay.')}>
      {choice === undefined ? <ByAge onClose={onClose} /> : choice !== null && <Steps choice={choice} onClose={onClose} />}
    </Dialog>
  )
}
