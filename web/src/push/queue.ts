/** Shows each push in time. It runs in the service worker. */
import type { Pushed } from '../worker/pushed'
import { notificationOf, type PushData, plainNotificationOf } from './notification'

/**
 * How long a push waits for the storage and for earlier pushes. iOS can suspend a page inside a transaction, which then blocks all
 * others (WebKit's bug 315804), and ends a subscription after three pushes that show nothing.
 */
export const MAX_WAIT_MS = 2_000

/** Returns the function that shows a push. Pushes take turns, since each reads what the one before has stored. */
export function pushQueue(show: (pushed: Pushed) => Promise<void>): (data: PushData) => Promise<void> {
  let last: Promise<unknown> = Promise.resolve()
  return (data) => {
    const late = new Promise<Pushed>((resolve) => void setTimeout(() => resolve(plainNotificationOf(data)), MAX_WAIT_MS))
    const worded = last.then(() => notificationOf(data))
    const shown = Promise.race([worded, late]).then(show)
    last = Promise.race([shown, late]).catch(() => undefined)
    return shown
  }
}
