import { useEffect } from 'react'
import { useSession } from '../state/context'

/** Reports a refused request to join, unless the user is looking at its progress. */
export function useRefusals(progressShown: boolean): void {
  const session = useSession()
  useEffect(
    () => session.onEvent((before, event) => {
      if (event.type !== 'join' || event.detail?.state !== 'refused' || event.detail.problem === undefined) return
      const { code, join, problem } = event.detail
      const byKnock = code !== undefined
      if (byKnock && !(progressShown && before.join?.join === join)) session.report(problem)
    }),
    [session, progressShown],
  )
}
