import type { Store } from '../state/store'

/**
 * Loads each chat that is selected while the page has only the last screen. The node lists its chats once all of them run, but
 * starts one at once when it is asked for it. Call this when live events arrive, so that none is missed after a load.
 */
export function loadSelectedEarly(store: Store, load: (chat: string) => Promise<void>): void {
  const requested = new Set<string>()
  const check = () => {
    const { isStale, selected } = store.get()
    if (!isStale) return void unsubscribe()
    if (selected === null || requested.has(selected)) return
    requested.add(selected)
    load(selected).catch(() => undefined) // the list brings the chat, or its problem
  }
  const unsubscribe = store.subscribe(check)
  check()
}
