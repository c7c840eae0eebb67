/** Erases all that the browser app has stored, so that a removed phone can start again. */
import { screenStorage } from '../lastScreen/storage'
import { resultOf } from '../state/idbRequest'
import { reloadPage } from '../ui/reload'
import { takeOverTab } from './tabLock'

/** In `localStorage` until all else is erased, so that a closed page leaves no half profile. */
const REQUEST = 'erase'
/** The browser releases the files of a stopped worker a moment later. */
const RELEASE_TIMEOUT_MS = 15_000
const RETRY_MS = 100

/** Erases at the next start, when no node has the files open. */
export function requestErasure(): void {
  localStorage.setItem(REQUEST, 'yes')
  history.replaceState(null, '', location.pathname)
  reloadPage()
}

export function isErasureRequested(): boolean {
  try {
    return localStorage.getItem(REQUEST) !== null
  } catch {
    return false // this browser forbids storage
  }
}

async function eraseFiles(deadline: number): Promise<void> {
  const root = await navigator.storage.getDirectory()
  const names: string[] = []
  for await (const name of root.keys()) names.push(name)
  try {
    await Promise.all(names.map((name) => root.removeEntry(name, { recursive: true })))
  } catch (error) {
    if (performance.now() > deadline) throw error
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    await eraseFiles(deadline)
  }
}

/** Deleting it would wait for every tab that has it open. */
async function clearDatabase(name: string): Promise<void> {
  const database = await resultOf(indexedDB.open(name))
  const stores = [...database.objectStoreNames]
  await Promise.all(stores.map((store) => new Promise((resolve, reject) => {
    const transaction = database.transaction(store, 'readwrite')
    transaction.addEventListener('complete', resolve)
    transaction.addEventListener('abort', () => reject(transaction.error))
    transaction.objectStore(store).clear()
  }))).finally(() => database.close())
}

/** Whoever has the subscription could go on notifying the next user. */
async function endPushes(): Promise<void> {
  const registration = await navigator.serviceWorker.getRegistration()
  for (const card of (await registration?.getNotifications()) ?? []) card.close()
  await (await registration?.pushManager.getSubscription())?.unsubscribe()
}

/** Carries out the request, and reloads the page. The program stays cached. */
export async function eraseEverything(): Promise<void> {
  await takeOverTab(reloadPage)
  await eraseFiles(performance.now() + RELEASE_TIMEOUT_MS)
  const databases = (await indexedDB.databases()).flatMap(({ name }) => name ?? [])
  await Promise.all([...databases.map(clearDatabase), screenStorage('').erase(), endPushes().catch(() => undefined)]) // not every browser has pushes
  sessionStorage.clear()
  localStorage.clear()
  reloadPage()
}
