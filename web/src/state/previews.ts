/** Loads the newest message of each chat for the chat list. */
import type { Api } from '../api/client'
import { isShown } from './room'
import type { Store } from './store'

/** There may be a few unsettled messages after the last settled one. */
const MESSAGES_LIMIT = 5

export async function loadPreviews(store: Store, api: Api): Promise<void> {
  const rooms = Object.values(store.get().rooms)
    .filter(({ last, lastActivity }) => last === null || lastActivity <= 0) // the open chat may have its messages, and no time yet
    .filter(({ chat }) => chat.position > (chat.cleared ?? 0) || chat.mode === 'provisional')
  for (const room of rooms) {
    const after = Math.max(0, room.chat.position - 1)
    // One at a time, so that previews do not delay what the user asks for.
    // oxlint-disable-next-line no-await-in-loop
    const page = await api.messages(room.chat.id, { after, limit: MESSAGES_LIMIT })
    const message = page.messages.findLast(isShown)
    if (message !== undefined) store.dispatch({ type: 'last', chat: room.chat.id, message, at: Date.now() })
  }
}
