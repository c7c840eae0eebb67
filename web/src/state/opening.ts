/** What the page opens without a click in it: the first chat, and what the address or the desktop asks for. */
import { linkOf } from '../text/link'
import type { Store } from './store'

/** Notes the chat and the invite link in an address's fragment. They wait until the page is signed in and unlocked. */
export function noteWishes(store: Store, fragment: URLSearchParams): void {
  const { wantedChat, invitedBy } = store.get()
  const join = fragment.get('join')
  store.dispatch({ type: 'lasting', change: { wantedChat: fragment.get('chat') ?? wantedChat, invitedBy: join === null ? invitedBy : linkOf(join) } })
}

export function forgetInvite(store: Store): void {
  store.dispatch({ type: 'lasting', change: { invitedBy: null } })
}

/**
 * Opens a chat when it arrives, unless the user has opened another. While its join waits or has failed, it closes the open chat:
 * on a narrow screen that hides the list, which shows the join. Returns the function that cancels this.
 */
function openOnArrival(store: Store, chat: string, select: (chat: string | null) => void): () => void {
  let isJoinShown = false
  const check = () => {
    const { rooms, joins, returning, selected } = store.get()
    if (isJoinShown && selected !== null) return void cancel()
    if (Object.hasOwn(rooms, chat)) {
      cancel()
      select(chat)
    } else if (!isJoinShown && [...joins, ...returning].some((join) => join.chat === chat)) {
      if (selected !== null) select(null)
      isJoinShown = true
    }
  }
  const cancel = store.subscribe(check)
  check()
  return cancel
}

/** Opens the wanted chat once it is there. A push can announce a chat before the node has read its welcome. */
export function openWantedChat(store: Store, select: (chat: string | null) => void): void {
  let cancel: (() => void) | undefined
  store.subscribe(() => {
    const { gate, wantedChat } = store.get()
    if (wantedChat === null || gate.kind !== 'ready') return
    store.dispatch({ type: 'lasting', change: { wantedChat: null } })
    cancel?.()
    cancel = openOnArrival(store, wantedChat, select)
  })
}

/** Opens the first chat that this node gets. */
export function openFirstChat(store: Store, select: (chat: string) => void): void {
  let chats = 0
  store.subscribe(() => {
    const { gate, rooms } = store.get()
    const [first, ...others] = gate.kind === 'ready' ? Object.keys(rooms) : []
    const before = chats
    chats = first === undefined ? 0 : 1 + others.length
    if (before === 0 && first !== undefined && others.length === 0) select(first)
  })
}
