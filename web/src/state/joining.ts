/** Joins a chat and reports the progress. */
import type { Api } from '../api/client'
import { problemOf } from '../api/request'
import type { Join, JoinTarget, Problem } from '../api/types'
import type { SessionCore } from './sessionCore'
import type { State } from './state'
import type { Store } from './store'

const POLL_MS = 500
/** While nobody answers, which can last for days. */
const SLOW_POLL_MS = 3_000

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** Polls until the join has ended or the user stops watching. Returns the chat, or null. */
async function follow(store: Store, api: Api, id: string): Promise<string | null> {
  for (;;) {
    // Each answer decides whether to ask again.
    // oxlint-disable-next-line no-await-in-loop
    const join = await api.joinState(id).catch(() => null) // it was cancelled, or the node is off: the list shows what is left
    if (store.get().join?.join !== id) return null
    store.dispatch({ type: 'join', join })
    if (join === null) return null
    if (join.state === 'joined') return join.chat ?? null
    if (hasFailed(join)) return null
    // oxlint-disable-next-line no-await-in-loop
    await pause(join.unanswered === true || join.mailed === true ? SLOW_POLL_MS : POLL_MS)
  }
}

export async function followJoin(session: SessionCore, target: JoinTarget): Promise<string | null> {
  const { store, api } = session
  const asking: Join = { join: '', state: 'connecting', tried: [] }
  store.dispatch({ type: 'join', join: asking })
  try {
    const { join } = await api.join(target)
    if (store.get().join !== asking) return null
    store.dispatch({ type: 'join', join: { join, state: 'connecting', tried: [] } })
    return await follow(store, api, join)
  } catch (error) {
    const problem = problemOf(error)
    if (store.get().join === asking) store.dispatch({ type: 'join', join: { ...asking, state: 'failed', problem } })
    else session.report(problem) // the user has gone on
    return null
  }
}

export const hasFailed = ({ state }: Join) => state === 'refused' || state === 'failed'

/** Returns why a join has failed that was waiting in the background, unless the user has cancelled it or the list shows why. */
function failedUnseen(state: State, changed: Join): Problem | undefined {
  const { join, mailbox, problem } = changed
  if (mailbox === true) return undefined
  const background = state.join?.join !== join && state.joins.some((one) => one.join === join)
  return background && hasFailed(changed) && problem?.code !== 'unknown-join' ? problem : undefined
}

export async function loadJoins({ store, api }: SessionCore): Promise<void> {
  store.dispatch({ type: 'joins', joins: await api.joins() })
}

/** Updates the list that a join is in. Only a chat that this device is rejoining has a title. */
export function joinChanged(session: SessionCore, join: Join): void {
  const { store, api } = session
  if (join.title !== undefined) return session.inBackground(api.chats().then(({ returning }) => store.dispatch({ type: 'returning', joins: returning })))
  const problem = failedUnseen(store.get(), join)
  if (problem !== undefined) session.report(problem)
  session.inBackground(loadJoins(session))
}

/** Stops waiting to join a chat, or dismisses a join that has failed. */
export function cancelJoin(session: SessionCore, join: string): void {
  if (session.store.get().join?.join === join) session.stopFollowingJoin()
  void session.attempt(session.api.cancelJoin(join))
}
