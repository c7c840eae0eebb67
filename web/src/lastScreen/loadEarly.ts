/** Loads the selected chat while the page has only the last screen. The node lists its chats once all run, but starts one on request. */
import type { Store } from '../state/store'

/** How long the last screen stays for a chat that is still reading its mailbox. */
const CATCH_UP_TIMEOUT_MS = 3_000

export interface ChatLoader {
  loadChat(id: string): Promise<void>
  loadMessages(id: string): Promise<void>
  onLoaded(): void
}

/** Resolves when a chat has read its mailbox, so that its new messages show at once, below their line. */
function whenCaughtUp(store: Store, id: string): Promise<void> {
  return new Promise((resolve) => {
    const finish = () => {
      clearTimeout(timer)
      unsubscribe()
      resolve()
    }
    const check = () => store.get().rooms[id]?.chat.mail !== 'updating' && finish()
    const timer = setTimeout(finish, CATCH_UP_TIMEOUT_MS)
    const unsubscribe = store.subscribe(check)
    check()
  })
}

async function load(store: Store, loader: ChatLoader, id: string): Promise<void> {
  await loader.loadChat(id)
  await whenCaughtUp(store, id)
  if (!store.get().isStale) return // the list has come first
  await loader.loadMessages(id)
  store.dispatch({ type: 'loaded early', chat: id })
  loader.onLoaded()
}

/** Loads each chat that is selected until the list comes. Call it when live events arrive, so that none is missed after a load. */
export function loadSelectedEarly(store: Store, loader: ChatLoader): void {
  const requested = new Set<string>()
  const check = () => {
    const { isStale, selected } = store.get()
    if (!isStale) return void unsubscribe()
    if (selected === null || requested.has(selected)) return
    requested.add(selected)
    load(store, loader, selected).catch(() => undefined) // the list brings the chat, or its problem
  }
  const unsubscribe = store.subscribe(check)
  check()
}
