import { useCallback, useState } from 'react'
import { problemOf } from '../api/request'
import type { Problem } from '../api/types'

/** Runs the requests of a form, and keeps the last problem for the form to show. */
export function useRequest() {
  const [problem, setProblem] = useState<Problem | null>(null)
  const [busy, setBusy] = useState(false)
  const run = useCallback(async (request: () => Promise<void>) => {
    setBusy(true)
    setProblem(null)
    await request().catch((error: unknown) => setProblem(problemOf(error)))
    setBusy(false)
  }, [])
  const clearProblem = useCallback(() => setProblem(null), [])
  return { problem, busy, run, clearProblem }
}
