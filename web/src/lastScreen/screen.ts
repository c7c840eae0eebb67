/** The last screen: the list of chats and the ends of some, which the browser app shows before its node runs. */
import type { Chat, Member, Message, Node, Preview } from '../api/types'
import type { Store } from '../state/store'

/** How many messages of a chat are stored. */
export const TAIL_LENGTH = 15

export interface LastScreen {
  node: Node
  /** Lets the page persist what the user sends meanwhile. */
  outboxKey: string
  chats: Chat[]
  previews: Preview[]
  /** The last messages, by chat. */
  tails: Record<string, Message[]>
}

const hasTimer = ({ settings, pending_settings: next }: Chat) => settings.disappear_after_s > 0 || (next?.disappear_after_s ?? 0) > 0

/** An own message gets its expiry only when it leaves the device. */
const lasts = (message: Message, chat: Chat) => message.expires_at === undefined && message.state !== 'pending' && !hasTimer(chat) && chat.blocked !== true

function offline({ device, account, name, role, keeper, council, held, read, verified, blocked, picture, browser, server }: Member): Member {
  return { device, account, name, role, keeper, council, held, read, verified, blocked, picture, browser, server, online: false, rtt_ms: null, path: null }
}

/** Returns what stays true of a chat while nobody looks. A draft may have been sent from another device. */
function lasting(chat: Chat): Chat {
  const { id, title, phase, mode, term, generation, position, head, latency, epoch, suite, post_quantum, settings, keys, me, founder } = chat
  const { untitled, notes, request, blocked, invited, picture, cleared, gaps, receipts, pending_receipts, mailbox, own_mailbox, successor } = chat
  return {
    id, title, phase, mode, term, generation, position, head, latency, epoch, suite, post_quantum, settings, keys, me, founder,
    untitled, notes, request, blocked, invited, picture, cleared, gaps, receipts, pending_receipts, mailbox, own_mailbox, successor,
    host: null, next: null, succession: [], members: chat.members.map(offline), desk: { ...chat.desk, draft: undefined },
  }
}

/** Returns a screen without what disappears or is true only now. A chat without a preview is deleted. One without a tail has its last message. */
export function toStore({ chats: all, previews: allPreviews, tails, ...rest }: LastScreen): LastScreen {
  const screen: LastScreen = { ...rest, chats: [], previews: [], tails: {} }
  for (const chat of all) {
    const preview = allPreviews.find((each) => each.chat === chat.id)
    if (preview === undefined) continue
    const last = preview.last !== undefined && lasts(preview.last, chat) ? preview.last : undefined
    screen.chats.push(lasting(chat))
    screen.previews.push({ ...preview, last })
    screen.tails[chat.id] = (tails[chat.id] ?? (last === undefined ? [] : [last])).filter((message) => lasts(message, chat)).slice(-TAIL_LENGTH)
  }
  return screen
}

/** Puts a stored screen into the state, which is stale until the node has listed its chats. */
export function showLastScreen(store: Store, { node, chats, previews, tails }: LastScreen): void {
  store.dispatch({ type: 'last screen', node, chats, previews, tails, at: Date.now() })
}
