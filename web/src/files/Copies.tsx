/** How many devices keep the files of a message. */
import { useEffect, useState } from 'react'
import type { ChatFile, Message } from '../api/types'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

/** The others need a moment to fetch a new file. Until then, one copy is no news. */
const FETCHING_MS = 30_000

/** A line for the facts in a message's info. */
export function CopiesFact({ message: { files, members } }: { message: Message }) {
  if (files === undefined) return null
  const n = Math.min(...files.map(({ copies }) => copies))
  const kept = files.every(({ keepers = 0 }) => keepers > 0) ? t('Kept by {n} of {members}, and by a server', { n, members }) : t('Kept by {n} of {members}', { n, members })
  return <div><dt>{t('Copies')}</dt><dd>{kept}</dd></div>
}

/** Warns if the loss of one device would lose a file. */
export function AtRisk({ files, members, sentAt }: { files: readonly ChatFile[]; members: number; sentAt: string }) {
  const [isNew, setIsNew] = useState(() => Math.abs(Date.now() - Date.parse(sentAt)) < FETCHING_MS)
  useEffect(() => {
    if (!isNew) return undefined
    const timer = setTimeout(() => setIsNew(false), FETCHING_MS)
    return () => clearTimeout(timer)
  }, [isNew])
  const scarce = files.filter(({ copies, keepers = 0 }) => copies <= 1 && keepers === 0)
  if (isNew || members < 2 || scarce.length === 0) return null
  const text = scarce.every(({ here }) => here) ? t('Only on this device so far')
    : scarce.some(({ copies }) => copies === 0) ? t('No device is known to have this') : t('Only on one device so far')
  return <p className="file-copies"><Icon name="failed" />{text}</p>
}
