/** Removes what the browser has stored for a chat when the node no longer has that chat. */
import { dropUploads } from '../files/uploads'
import { storedChat, storedDraft, storedOutbox, storedReads, storedUnfinished } from './storage'
import type { Store } from './store'

export function forgetDeleted(store: Store, forget: (chat: string) => void): () => void {
  let before = store.get().rooms
  return store.subscribe(() => {
    const { node, rooms } = store.get()
    if (rooms === before) return
    const gone = Object.keys(before).filter((chat) => rooms[chat] === undefined)
    const queued = gone.flatMap((chat) => before[chat]?.outbox ?? [])
    before = rooms
    if (node === null) return // locked: the chats come back
    for (const owner of [...gone, ...queued.map(({ key }) => key)]) dropUploads(owner)
    for (const chat of gone) {
      const { [chat]: _read, ...reads } = storedReads.get(node.device)
      storedReads.set(node.device, reads)
      storedDraft.set(chat, null)
      for (const what of ['reply', 'edit', 'edit text'] as const) storedUnfinished.set(chat, what, null)
      storedOutbox.set(node.device, chat, [])
      if (storedChat.get() === chat) storedChat.set(null)
      forget(chat)
    }
  })
}
