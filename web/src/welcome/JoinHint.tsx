import type { ReactNode } from 'react'
import { Question, useUnasked } from '../mailbox/Question'
import { useStore } from '../state/context'
import { hasFailed } from '../state/joining'
import { needsConsent } from '../state/mailbox'
import { useMissingChats } from './Returning'
import { FailedJoins, isWaiting } from './WaitingJoins'

/** Warns below the list of chats of joins that have failed, or that cannot go on without an answer. Otherwise it shows its children. */
export function JoinHint({ children }: { children?: ReactNode }) {
  const joins = useStore((state) => state.joins)
  const waiting = [...joins.filter(isWaiting), ...useMissingChats()]
  const isUnasked = useUnasked()
  const isAskedElsewhere = useStore((state) => needsConsent(state.join))
  if (joins.some(hasFailed)) return <FailedJoins joins={joins.filter(hasFailed)} />
  return isUnasked && !isAskedElsewhere && waiting.some(needsConsent) ? <div className="list-hint"><Question /></div> : children
}
