import { useEffect, useId, useState } from 'react'
import type { Storage } from '../api/types'
import { DropDialog } from '../files/DropDialog'
import { sizeText } from '../files/size'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Choice } from '../ui/Choice'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { useRequest } from './useRequest'

const GB = 1e9
const LIMITS: readonly number[] = [1 * GB, 5 * GB, 20 * GB, 50 * GB, 200 * GB, 1000 * GB]

/** The present limit takes the place of one that is nearly the same: 20 GiB of 20 GB, for example. */
const choices = (limit: number) => [...LIMITS.filter((each) => Math.abs(each - limit) > limit / 10), limit].toSorted((a, b) => a - b)

/** How much space files take on this device, and how much they may take. */
export function StoragePart() {
  const { api } = useSession()
  const [storage, setStorage] = useState<Storage | null>(null)
  const { problem, run } = useRequest()
  const id = useId()
  const [isDropping, setIsDropping] = useState(false)
  useEffect(() => void (isDropping || run(async () => setStorage(await api.storage.read()))), [api, run, isDropping])
  if (storage === null) return <ProblemText problem={problem} />
  const { imports = 0, database = 0, total = storage.used } = storage
  const change = (limit: number) => void run(async () => setStorage(await api.storage.setLimit(limit)))
  return (
    <section className="account-part" aria-labelledby={`${id}-title`}>
      <h3 id={`${id}-title`}>{t('Files on this device')}</h3>
      <p>{t('Files take {used}. {free} are free.', { used: sizeText(storage.used), free: sizeText(storage.free) })}</p>
      <p>{t('Imported chats take {imports}, and messages with their spare room {database}. That is {total} in all.', { imports: sizeText(imports), database: sizeText(database), total: sizeText(total) })}</p>
      <div className="field">
        <label htmlFor={id}>{t('Files can take up to')}</label>
        <Choice id={id} value={storage.limit} onChoose={(value) => change(Number(value))}>
          {choices(storage.limit).map((each) => <option key={each} value={each}>{sizeText(each)}</option>)}
        </Choice>
        <p className="hint">{t('After that, this device only fetches files that you open. Nothing is deleted.')}</p>
      </div>
      <div><Button onClick={() => setIsDropping(true)}>{t('Make room')}</Button></div>
      <DropDialog open={isDropping} onClose={() => setIsDropping(false)} />
      <ProblemText problem={problem} />
    </section>
  )
}
