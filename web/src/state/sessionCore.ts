import type { Api } from '../api/client'
import type { LiveEvent, Problem } from '../api/types'
import type { State } from './state'
import type { Store } from './store'

/** What the parts of a `Session` may use of it. They import this, because session.ts imports them. */
export interface SessionCore {
  readonly store: Store
  readonly api: Api
  onEvent(listener: (before: State, event: LiveEvent) => void): () => void
  retryNow(): void
  refresh(chat: string): void
  select(chat: string | null): void
  stopFollowingJoin(): void
  toast(title: string, detail?: string): void
  report(problem: Problem): void
  attempt(work: Promise<unknown>): Promise<boolean>
  inBackground(work: Promise<unknown>): void
}
