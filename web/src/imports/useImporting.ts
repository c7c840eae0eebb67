import { useEffect, useRef, useState } from 'react'
import type { Import, ImportProgress, NewImport } from '../api/imports'
import { problemOf } from '../api/request'
import type { Problem } from '../api/types'
import { useSession } from '../state/context'
import { setAskBeforeLeaving } from '../ui/leaving'
import { withStop } from '../words/fromNode'
import { t } from '../words/words'
import { announcePause, refreshPaused } from './paused'
import { importsChanged } from './useImports'

/** The node rejects a larger export. */
const LARGEST_EXPORT = 200e9

const CANCELLED = new DOMException('The user has cancelled the import', 'AbortError')

type Stage = ImportProgress['stage']

/** Runs the requests of the import dialog, one at a time. When the dialog closes, an import that runs is paused. */
export function useImporting(chat: string) {
  const session = useSession()
  const { imports } = session.api
  /** The stage with which the running request begins; null if none runs. */
  const [stage, setStage] = useState<Stage | null>(null)
  const [uploaded, setUploaded] = useState(0)
  const [problem, setProblem] = useState<Problem | null>(null)
  const running = useRef<AbortController>(null)
  useEffect(() => () => running.current?.abort(), [])

  const removePaused = () => imports.discardPaused().catch((error: unknown) => setProblem(problemOf(error)))
  const refresh = () => {
    importsChanged()
    return refreshPaused(session)
  }

  /** Resolves with null if the work fails or is stopped. */
  const run = async (first: Stage, work: (signal: AbortSignal) => Promise<Import | null>) => {
    if (running.current !== null) return null
    const controller = new AbortController()
    running.current = controller
    setProblem(null)
    setUploaded(0)
    setStage(first)
    setAskBeforeLeaving('import', true)
    const result = await work(controller.signal).catch((error: unknown) => {
      if (!controller.signal.aborted) setProblem(problemOf(error))
      return null
    })
    setAskBeforeLeaving('import', false)
    if (first !== 'reading') {
      if (controller.signal.reason === CANCELLED) await removePaused()
      else if (controller.signal.aborted) void announcePause(session, chat)
      await refresh() // it may have been done when the user cancelled
    }
    running.current = null
    setStage(null)
    return result
  }

  const send = async (file: File, how: NewImport) => {
    if (file.size <= LARGEST_EXPORT) return run(how.dryRun === true ? 'reading' : 'storing', (signal) => imports.add(chat, file, how, setUploaded, signal))
    // The node would refuse it, but a browser that is still sending reports only a broken connection.
    setProblem({ code: 'bad-input', title: t('This export is too large'), detail: withStop(t('Export the chat without media')) })
    return null
  }

  /** Shares imports in their order, and resolves with the last. */
  const share = (ids: string[]) => run('sharing', async (signal) => {
    let last: Import | null = null
    // oxlint-disable-next-line no-await-in-loop -- a later import builds on the earlier ones
    for (const id of ids) last = await imports.share(chat, id, signal)
    return last
  })

  const discard = () => void removePaused().then(refresh)

  /** Stops the running request, and leaves nothing of it. */
  const cancel = () => running.current?.abort(CANCELLED)

  return { stage, uploaded, problem, send, share, discard, cancel }
}
