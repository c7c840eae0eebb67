/** The one state of "Notify me", from the user's wish, the permission, the subscription and the push service's last answer. */
import { useEffect, useState } from 'react'
import type { Chat, PushResult, Wake } from '../api/types'
import { useSession, useStore } from '../state/context'
import type { State } from '../state/state'
import { shared } from '../ui/shared'

/** Counts the changes of the subscription, and of the settings for notifications. */
export const wakeChanges = shared(0)

export const countWakeChange = () => wakeChanges.set(wakeChanges.get() + 1)

/** Why the last attempt to subscribe has failed. `stopped` means that the browser wants a tap for it. */
export const subscribeFailure = shared<'unsubscribed' | 'stopped' | null>(null)

/** Whether the user's setting or this browser leaves the text out of all notifications. Previews are then no choice. */
export const hidesText = shared(false)

/** The state of the user's last test, until a server reports an answer. */
export const openTest = shared<'testing' | 'unanswered' | null>(null)

export type WakeState =
  | { kind: 'off' | 'denied' }
  /** The user wants it, and the browser has withdrawn the permission or has no subscription. */
  | { kind: 'revoked' | 'unsubscribed' | 'stopped' }
  | { kind: 'testing' | 'unanswered' }
  | { kind: 'failing'; push: PushResult }
  | { kind: 'on'; push?: PushResult }

export const isSubscribed = ({ kind }: WakeState) => kind === 'on' || kind === 'testing' || kind === 'unanswered' || kind === 'failing'

const chatsIn = ({ rooms }: State) => Object.values(rooms).map(({ chat }) => chat)

const hasServer = ({ members, phase }: Chat) => phase === 'live' && members.some(({ server }) => server?.in_use === true)

/** Whether some chat has a server, which can send a test, and previews. */
export const usesServer = (state: State) => chatsIn(state).some(hasServer)

/** Returns each server's newest answer, oldest first. */
function answersIn(state: State): PushResult[] {
  const all = chatsIn(state).flatMap(({ last_push: push }) => push ?? []).toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at))
  return all.filter((push) => push === all.findLast(({ server }) => server === push.server))
}

export const newestAnswerAt = (state: State) => answersIn(state).at(-1)?.at ?? ''

/** Returns the newest failure that its server has not overcome, or else the newest answer. */
function decisiveAnswer(state: State): PushResult | undefined {
  const answers = answersIn(state)
  return answers.findLast(({ outcome }) => outcome !== 'accepted') ?? answers.at(-1)
}

/** Returns the node's subscription and the browser's permission, or null until they are known. The browser must have push. */
export function useWake(): (Wake & { permission: NotificationPermission }) | null {
  const { api } = useSession()
  const changes = wakeChanges.useValue()
  const [wake, setWake] = useState<ReturnType<typeof useWake>>(null)
  useEffect(() => {
    // Reading the permission blocks on another process, which is too slow for every render.
    api.wake.get().then((view) => setWake({ ...view, permission: Notification.permission })).catch(() => undefined) // the next change retries
  }, [api, changes])
  return wake
}

export function useWakeState(): WakeState | null {
  const wake = useWake()
  const [failure, test] = [subscribeFailure.useValue(), openTest.useValue()]
  const push = useStore(decisiveAnswer)
  if (wake === null) return null
  if (!wake.on) return { kind: wake.permission === 'denied' ? 'denied' : 'off' }
  if (wake.permission !== 'granted') return { kind: 'revoked' }
  if (failure !== null) return { kind: failure }
  if (test !== null) return { kind: test }
  return push === undefined || push.outcome === 'accepted' ? { kind: 'on', push } : { kind: 'failing', push }
}
