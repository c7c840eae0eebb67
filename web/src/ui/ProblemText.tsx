import type { Problem } from '../api/types'
import { detailOf, headingOf } from '../words/fromNode'

/** An error inside a form or a dialog. */
export function ProblemText({ problem }: { problem: Problem | null }) {
  if (problem === null) return null
  return <p className="inline-problem" role="alert"><strong>{headingOf(problem)}</strong> {detailOf(problem)}</p>
}
