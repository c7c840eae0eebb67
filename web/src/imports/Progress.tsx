import { useEffect, useState } from 'react'
import type { ImportProgress } from '../api/imports'
import { useSession } from '../state/context'
import { t } from '../words/words'

/** The node has no event for its progress. */
const POLL_MS = 400

const STAGES = { reading: 'Reading the export…', storing: 'Importing…', sharing: 'Sharing…' } as const

/** Returns the node's newest work on a chat's imports, or the last that it has reported. */
function useNodeProgress(chat: string): ImportProgress | undefined {
  const session = useSession()
  const [progress, setProgress] = useState<ImportProgress>()
  useEffect(() => {
    let isOver = false
    const poll = async () => {
      const status = await session.api.imports.status().catch(() => undefined) // the work itself reports a failure
      if (isOver) return
      setProgress((last) => status?.running.findLast((one) => one.chat === chat) ?? last)
      timer = setTimeout(poll, POLL_MS)
    }
    let timer = setTimeout(poll, POLL_MS)
    return () => {
      isOver = true
      clearTimeout(timer)
    }
  }, [session, chat])
  return progress
}

interface ProgressProps {
  chat: string
  /** What is shown until the node reports. */
  first: ImportProgress['stage']
  /** How much of the file has reached the node, from 0 to 1. */
  uploaded?: number
}

/** Shows how far an import, or its sharing, has come. */
export function Progress({ chat, first, uploaded = 0 }: ProgressProps) {
  const reported = useNodeProgress(chat)
  const doing = t(STAGES[reported?.stage ?? first])
  const part = reported === undefined ? uploaded : reported.done / reported.total
  return (
    <>
      <p role="status">{doing}</p>
      <progress className="import-progress" value={part < 1 ? part : undefined} aria-label={doing} />
    </>
  )
}
