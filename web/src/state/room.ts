/** Pure functions that return the next state of one room. */
import type { Chat, Desk, LiveEvent, Message, MessagePage, Preview } from '../api/types'
import { isContiguous, isHidden, limitWindow } from './hidden'
import { awaitsPosition, firstPosition, lastPosition, mergeLive, mergePage } from './messages'
import { noticesAfter } from './notices'
import { isOwn } from './people'
import { type PageWhere, QUOTED_LIMIT, type Queued, type Room, unsettledUnread, WINDOW_LIMIT } from './state'
import { outdated, withReplies } from './thread'

export function newRoom(chat: Chat, asOf: number, at: number, lastActivity = at): Room {
  return {
    chat, asOf, deskAsOf: asOf, lastAsOf: 0, messages: [], quoted: {}, earlyMessages: [], loaded: false, hasOlder: false, hasNewer: false, last: null, thread: null, outbox: [],
    changes: [], notices: [], typing: [], read: chat.desk.read_position, unseen: [], unsettled: chat.desk.unread_unsettled ?? 0, unreported: null, seenEarly: [], uncounted: 0,
    newAfter: null, lastHost: chat.host, hostlessSince: null, lastActivity,
  }
}

/** Updates the draft, the read position and the user's settings, unless the known ones are newer. */
export function withDesk(room: Room, desk: Desk, asOf: number): Room {
  if (asOf < room.deskAsOf) return room
  const unsettled = room.unreported === null ? (desk.unread_unsettled ?? 0) : room.unseen.length
  const unseen = lastOf(room.unseen, unsettled) // the others were read elsewhere
  return { ...room, chat: { ...room.chat, desk }, deskAsOf: asOf, uncounted: 0, unsettled, unseen, read: Math.max(room.read, desk.read_position) }
}

function lastOf<T>(all: readonly T[], count: number): T[] {
  return all.slice(Math.max(0, all.length - count))
}

/** Updates the chat, unless the known one is newer. */
export function withChat(room: Room, chat: Chat, asOf: number, at: number): Room {
  if (asOf < room.asOf) return room
  // No host is only a pause while enough members are online, and this device is one of them.
  const hostless = chat.phase === 'live' && room.chat.phase === 'live' && chat.host === null && chat.mode === 'settled' ? (room.hostlessSince ?? at) : null
  const known = withDesk(room, chat.desk, asOf)
  return {
    ...known,
    typing: room.typing.filter((typist) => chat.members.some((member) => member.device === typist.device && member.online)),
    chat: { ...chat, desk: known.chat.desk, position: Math.max(chat.position, chat.generation === room.chat.generation ? room.chat.position : 0) },
    asOf,
    notices: noticesAfter(room, chat, at),
    lastHost: chat.host ?? room.lastHost,
    hostlessSince: hostless,
  }
}

/**
 * Takes the last message and the time that sorts the chat list from the node. Unless the preview is `current`, a live message
 * may be newer. A time in the future counts as now.
 */
export function withPreview(room: Room, { last, at }: Preview, current: boolean, now: number): Room {
  return {
    ...room,
    last: current ? (last ?? null) : newest(last ?? null, room.last),
    lastActivity: Math.max(room.lastActivity, Math.min(Date.parse(at), now)),
  }
}

/** Whether a message is from before this device entered the chat again, and has no place in the order here. */
function isAside(message: Message): boolean {
  return message.position === null && message.state === 'settled'
}

/** What a blocked person wrote only keeps its place in the order. */
export function isShown(message: Message): boolean {
  return message.discarded !== true
}

function newest(a: Message | null, b: Message | null): Message | null {
  if (a === null || b === null) return a ?? b
  if (a.id === b.id) return b
  if (a.position !== null && b.position !== null) return a.position > b.position ? a : b
  if (isAside(a) !== isAside(b)) return a.sent_at > b.sent_at ? a : b
  return b.position === null ? b : a
}

function isCopyOf({ text, files, stored }: Queued, message: Message): boolean {
  return text === message.text && (files === undefined ? message.files === undefined : stored !== undefined && stored[0] === message.files?.[0]?.id)
}

/**
 * Links queued messages with the node's copies of them. A copy may arrive through the socket before the request that sent the
 * message is answered. The queued one is hidden, not dropped: without an answer it has to be sent again.
 */
function withEcho(outbox: readonly Queued[], incoming: readonly Message[], known: readonly Message[], me: string): Queued[] {
  const withRead = new Set([...known.map((message) => message.id), ...outbox.map((item) => item.echo)])
  const marked = [...outbox]
  for (const message of incoming) {
    if (message.author.device !== me || withRead.has(message.id)) continue
    const at = marked.findIndex((item) => item.sending && item.echo === undefined && isCopyOf(item, message))
    const item = marked[at]
    if (item !== undefined) marked[at] = { ...item, echo: message.id }
  }
  return marked
}

function highest(messages: readonly Message[]): number {
  return messages.reduce((top, message) => Math.max(top, message.position ?? 0), 0)
}

/** Keeps a message that others reply to. */
export function withQuoted(room: Room, id: string, message: Message | null): Room {
  const kept = Object.keys(room.quoted).length < QUOTED_LIMIT ? room.quoted : {}
  return { ...room, quoted: { ...kept, [id]: message } }
}

/** Leaves out messages from beyond the window: they would appear next to messages that they do not follow. */
function inWindow(room: Room, incoming: readonly Message[]): Message[] {
  const known = new Set(room.messages.map((message) => message.id))
  const first = firstPosition(room.messages) ?? 0
  const earlier = (message: Message) => room.hasOlder && message.position !== null && message.position < first
  return incoming.filter((message) => known.has(message.id) || (!room.hasNewer && !earlier(message)))
}

/** Returns how far the user has read once messages are settled: past their own, and past those that they have seen already. */
function readWith(room: Room, incoming: readonly Message[], isMine: (message: Message) => boolean): number {
  return incoming.reduce((read, message) => (message.position === read + 1 && (isMine(message) || room.seenEarly.includes(message.id)) ? read + 1 : read), room.read)
}

/** More new messages than this would scroll their own line out of view. */
const MAX_ADDED_TO_SCREEN = 5

/** Reports whether messages can follow the last screen at once: they are few, and none is known to be missing before them. */
function continuesScreen({ chat, messages, earlyMessages }: Room, incoming: readonly Message[]): boolean {
  const end = highest(messages)
  const added = new Set([...earlyMessages, ...incoming].map(({ id }) => id))
  return added.size <= MAX_ADDED_TO_SCREEN && chat.position <= end && highest(incoming) <= end + incoming.length
}

/** Adds messages from the live socket, or from the answer to a request. */
export function withMessages(room: Room, incoming: readonly Message[], me: string, at: number): Room {
  const isMine = (message: Message) => isOwn(room.chat, me, message)
  const position = Math.max(room.chat.position, highest(incoming))
  const settled = new Set(incoming.filter((message) => message.position !== null || message.deleted === true).map((message) => message.id))
  const fresh = incoming.filter(
    (message) => message.position === null && !settled.has(message.id) && !isAside(message) && !isMine(message) && message.read_ahead !== true
      && !room.unseen.includes(message.id) && !room.seenEarly.includes(message.id),
  )
  const unseen = [...room.unseen.filter((id) => !settled.has(id)), ...fresh.map((message) => message.id)]
  const counts = incoming.filter((message) => (message.position ?? 0) > room.chat.position && !isMine(message) && message.deleted !== true
    && message.read_ahead !== true).length
  const shown = incoming.filter(isShown)
  const news = shown.some((message) => message.position === null || message.position > room.chat.position)
  const quoted = incoming.filter((message) => room.quoted[message.id] !== undefined)
  const base: Room = {
    ...quoted.reduce((next, message) => withQuoted(next, message.id, message), room),
    chat: position === room.chat.position ? room.chat : { ...room.chat, position },
    outbox: withEcho(room.outbox, incoming, room.messages, me),
    last: shown.reduce(newest, room.last),
    typing: room.typing.filter((typist) => !incoming.some((message) => message.author.device === typist.device)),
    thread: withReplies(room.thread, incoming),
    unseen,
    unsettled: Math.max(0, room.unsettled - counts),
    seenEarly: room.seenEarly.filter((id) => !settled.has(id)),
    uncounted: room.uncounted + counts,
    read: readWith(room, incoming, isMine),
    lastActivity: news ? at : room.lastActivity,
  }
  const earlyMessages = room.loaded && room.isStale !== true ? room.earlyMessages : [...room.earlyMessages, ...incoming].slice(-WINDOW_LIMIT)
  if (!room.loaded) return { ...base, earlyMessages }
  const awaitsPage = room.isStale === true && !continuesScreen(room, incoming)
  const isOwnOrShown = (message: Message) => isMine(message) || room.messages.some(({ id }) => id === message.id)
  const window = limitWindow(mergeLive(room.messages, inWindow(room, awaitsPage ? incoming.filter(isOwnOrShown) : incoming)), 'newer', at)
  return { ...base, earlyMessages, messages: window.messages, hasOlder: room.hasOlder || window.cutOlder }
}

/** Returns the early messages that are on a page or after it. */
function fitting(early: readonly Message[], page: readonly Message[]): Message[] {
  const known = new Set(page.map((message) => message.id))
  const end = highest(page)
  return early.filter((message) => known.has(message.id) || message.position === null || message.position > end)
}

/** Adds a page of messages. `full` means that there may be more in that direction. */
export function withPage(room: Room, page: MessagePage, where: PageWhere, full: boolean, at: number): Room {
  if (where === 'around') {
    const messages = mergePage([], page.messages)
    const hasNewer = page.messages.length > 0 && (lastPosition(messages) ?? 0) < room.chat.position
    const more = hasNewer ? messages : mergeLive(messages, fitting(room.earlyMessages, messages))
    return { ...room, earlyMessages: [], messages: more, loaded: true, isStale: false, hasNewer, hasOlder: (firstPosition(messages) ?? 1) > 1 }
  }
  if (where === 'latest') {
    const first = page.messages.find((message) => message.position !== null)?.position ?? 1
    const joins = room.loaded && room.isStale !== true && !room.hasNewer && room.messages.some((m) => m.position !== null && m.position >= first - 1)
    const incoming = joins ? mergePage(room.messages, page.messages) : mergePage([], page.messages)
    const window = limitWindow(mergeLive(incoming, fitting(room.earlyMessages, incoming)), 'newer', at)
    return {
      ...room,
      earlyMessages: [],
      messages: window.messages,
      loaded: true,
      isStale: false,
      hasNewer: false,
      hasOlder: window.cutOlder || (joins ? room.hasOlder : first > 1),
      last: window.messages.findLast((message) => !isHidden(message, at)) ?? room.last,
    }
  }
  const window = limitWindow(mergePage(room.messages, page.messages), where, at)
  // More messages may have arrived since the request.
  const behind = page.messages.length > 0 && (lastPosition(window.messages) ?? 0) < room.chat.position
  return {
    ...room,
    messages: window.messages,
    hasOlder: where === 'older' ? full : room.hasOlder || window.cutOlder,
    hasNewer: where === 'newer' ? full || behind : room.hasNewer || window.cutNewer,
  }
}

/** Shows the messages of the last screen. Nothing is loaded around them. */
export const withStaleMessages = (room: Room, messages: Message[]): Room => (messages.length === 0 ? room : { ...room, messages, loaded: true, isStale: true })

/** Returns the position after which messages are missing in the middle of the window; null if none are. */
export function findGap(room: Room): number | null {
  let last: number | null = null
  for (const message of room.messages) {
    if (message.position === null) continue
    if (last !== null && !isContiguous(last, message)) return last
    last = message.position
  }
  return null
}

/** Marks messages as read, up to a position or all of them. */
export function seen(room: Room, to?: number): Room {
  const position = to ?? room.chat.position
  const early = to === undefined ? unseenUnsettled(room) : []
  const read = Math.max(room.read, position)
  if (to !== undefined || unsettledUnread(room) + early.length === 0) return read === room.read ? room : { ...room, read }
  const last = room.messages.findLast(awaitsPosition) ?? room.last
  return { ...room, read, unseen: [], unsettled: 0, unreported: last?.id ?? early.at(-1) ?? room.unreported, seenEarly: [...room.seenEarly, ...early] }
}

/** Returns the ids of the others' messages that are not settled, and that the user has not seen. */
export function unseenUnsettled(room: Room): string[] {
  const waiting = room.messages.filter((message) => awaitsPosition(message) && !isOwn(room.chat, room.chat.me, message) && !room.seenEarly.includes(message.id)
    && message.read_ahead !== true && message.deleted !== true)
  return [...new Set([...waiting.map((message) => message.id), ...room.unseen])]
}

/** Returns those of them that are unread: the user may have read the first ones elsewhere. */
export function unreadUnsettled(room: Room): string[] {
  return lastOf(unseenUnsettled(room), unsettledUnread(room))
}

/** Puts the "New" line above the first unread message. */
export function withNewLine(room: Room): Room {
  return { ...room, newAfter: room.read, newSkips: room.seenEarly }
}

/** Drops the messages after a break in the connection, because some may be missing. They are loaded again when needed. */
export function withoutMessages(room: Room): Room {
  const thread = outdated(room.thread)
  return room.loaded ? { ...room, loaded: false, isStale: false, messages: [], thread, quoted: {}, earlyMessages: [], hasOlder: false, hasNewer: false } : { ...room, thread, earlyMessages: [] }
}

/** Returns the chat that a live event contains, if any. */
export function chatOf(event: LiveEvent): Chat | null {
  switch (event.type) {
    case 'host': case 'members': case 'latency': case 'mode': case 'election': case 'cleared':
      return event.detail !== undefined && Array.isArray(event.detail.members) ? event.detail : null
    default:
      return null
  }
}

export function messagesOf(event: LiveEvent): Message[] {
  if (event.type !== 'message' && event.type !== 'settled') return []
  return event.messages ?? (event.message === undefined ? [] : [event.message])
}

/** Says what the page has to load because a live event only announces it. */
export function missingFrom(event: LiveEvent): 'chat' | 'messages' | 'changes' | 'all' | null {
  switch (event.type) {
    case 'reset':
      return 'all'
    case 'message': case 'settled':
      return messagesOf(event).length === 0 ? 'messages' : null
    case 'changes':
      return 'changes'
    case 'join': case 'typing': case 'hello': case 'notify': case 'withdraw': case 'call':
      return null
    case 'desk':
      return event.detail === undefined ? 'chat' : null
    default:
      return chatOf(event) === null ? 'chat' : null
  }
}
