/** The page's one screen wake lock. A phone suspends the page when its screen goes off. */

const holders = new Set<symbol>()
let held: Promise<WakeLockSentinel | undefined> | undefined

/** A browser drops the lock when the page is hidden, and may refuse it to save battery. */
function renew(): void {
  void held?.then((lock) => lock?.release())
  const mayRequest = holders.size > 0 && !document.hidden && 'wakeLock' in navigator
  held = mayRequest ? navigator.wakeLock.request('screen').catch(() => undefined) : undefined
}

/** WebKit grants a page's first lock only just after a tap. */
const retry = () => void held?.then((lock) => lock ?? renew())

/** Keeps the screen on until the returned function is called, and for as long as any other caller does. */
export function keepScreenOn(): () => void {
  const holder = Symbol()
  holders.add(holder)
  if (holders.size === 1) {
    document.addEventListener('visibilitychange', renew)
    document.addEventListener('click', retry)
    renew()
  }
  return () => {
    holders.delete(holder)
    if (holders.size > 0) return
    document.removeEventListener('visibilitychange', renew)
    document.removeEventListener('click', retry)
    renew()
  }
}
