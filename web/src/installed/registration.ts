/** Registers the page's service worker, and gets out from under another program's. */
import { reloadPage } from '../ui/reload'
import { SERVICE_WORKER, trusted } from '../ui/workers'
import { hasIcon, isRemote } from '../state/desktop'
import type { Store } from '../state/store'
import { isInstalled } from './homeScreen'

export const canHaveWorker = () => 'serviceWorker' in navigator

/** Returns the worker's registration once it is active. */
export async function registerWorker(): Promise<ServiceWorkerRegistration> {
  await navigator.serviceWorker.register(trusted(SERVICE_WORKER))
  return navigator.serviceWorker.ready
}

const register = () => void registerWorker().catch(() => undefined) // the page works without

/** Opens the chat of a notification that the user clicks. */
export function followClicks(store: Store): void {
  navigator.serviceWorker.addEventListener('message', ({ data }: MessageEvent<{ chat?: unknown }>) => {
    if (typeof data.chat === 'string') store.dispatch({ type: 'lasting', change: { wantedChat: data.chat } })
  })
}

/**
 * Starts the worker, which reports clicks on its notifications. Other programs use localhost too, so the page leaves a worker
 * there only if it is installed, or for push. The window of the desktop's icon only looks installed.
 */
export function startWorker(store: Store): void {
  if (!canHaveWorker() || isUnderWorker()) return
  followClicks(store)
  if (isRemote()) return register()
  addEventListener('appinstalled', register)
  const stop = store.subscribe(() => {
    if (store.get().desktop === null) return
    stop()
    if (isInstalled() && !hasIcon(store.get())) register()
  })
}

/** Reports whether another program's service worker gets this page's requests. */
export function isUnderWorker(): boolean {
  const controller = canHaveWorker() ? navigator.serviceWorker.controller : null
  return controller !== null && controller.scriptURL !== location.origin + SERVICE_WORKER
}

/** Removes the service workers, and loads the page again with the fragment that it was opened with. */
export async function leaveWorker(fragment: string): Promise<void> {
  const workers = await navigator.serviceWorker.getRegistrations()
  await Promise.all(workers.map((worker) => worker.unregister()))
  history.replaceState(null, '', location.pathname + fragment)
  reloadPage()
}
