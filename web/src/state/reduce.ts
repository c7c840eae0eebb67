/** The page's reducer: pure, and tested without a browser. */
import type { LiveEvent, Message, Preview } from '../api/types'
import { orderNoticeOf } from './dissent'
import { isExpired, withoutCleared, withoutExpired } from './gone'
import { isSamePerson } from './people'
import { chatOf, withoutMessages, messagesOf, newRoom, seen, withChat, withDesk, withMessages, withNewLine, withPage, withPreview, withQuoted, withStaleMessages } from './room'
import { type Action, initialState, isStaleChat, ownDevice, type Queued, type Room, type State, TOAST_LIMIT, TYPING_MS, unreadOf } from './state'
import { newThread, outdated, withLoaded } from './thread'

function inRoom(state: State, id: string, change: (room: Room) => Room): State {
  const room = state.rooms[id]
  if (room === undefined) return state
  const next = withoutCleared(change(room))
  return next === room ? state : { ...state, rooms: { ...state.rooms, [id]: next } }
}

function previewed(state: State, previews: readonly Preview[], asOf: number, at: number): State {
  return previews.reduce((next, preview) => inRoom(next, preview.chat, (room) => withPreview(room, preview, room.lastAsOf <= asOf, at)), state)
}

function opened(state: State, action: Extract<Action, { type: 'opened' }>): State {
  const asOf = Math.min(action.asOf, state.seq) // the node may have restarted since the request
  const rooms = Object.fromEntries(Object.entries(state.rooms).filter(([, room]) => room.asOf > asOf)) // may have begun since the request
  action.chats.forEach((chat, place) => {
    const known = state.rooms[chat.id]
    rooms[chat.id] =
      known === undefined
        ? newRoom(chat, asOf, action.at, -place)
        : withoutCleared(withChat(chat.id === state.selected ? { ...known, quoted: {}, thread: outdated(known.thread) } : withoutMessages(known), chat, asOf, action.at))
  })
  const selected = state.selected !== null && rooms[state.selected] !== undefined ? state.selected : null
  const next = previewed({ ...state, gate: { kind: 'ready' }, isStale: false, node: action.node, rooms, selected }, action.previews ?? [], asOf, action.at)
  return selected !== null && isStaleChat(state, selected) ? inRoom(next, selected, withLineIfUnread) : next
}

const withLineIfUnread = (room: Room) => (unreadOf(room) > 0 ? withNewLine(room) : room)

function loadedEarly(state: State, chat: string): State {
  const next = { ...state, loadedEarly: [...state.loadedEarly, chat] }
  return state.selected === chat && isStaleChat(state, chat) ? inRoom(next, chat, withLineIfUnread) : next
}

function fromLastScreen(state: State, { tails, ...list }: Extract<Action, { type: 'last screen' }>): State {
  const listed = { ...opened(state, { ...list, type: 'opened', asOf: 0 }), isStale: true }
  return Object.entries(tails).reduce((next, [id, messages]) => inRoom(next, id, (room) => withStaleMessages(room, messages)), listed)
}

function typed(state: State, event: Extract<LiveEvent, { type: 'typing' }>, at: number): State {
  const who = event.detail
  if (who === undefined) return state
  return inRoom(state, event.chat, (room) => {
    if (isSamePerson(room.chat, ownDevice(room.chat, state.node), who.device)) return room
    return { ...room, typing: [...room.typing.filter((typist) => typist.device !== who.device), { ...who, at }] }
  })
}

/** Ends what has a time limit: "is typing" and muted chats. */
function expired(state: State, now: number): State {
  return Object.keys(state.rooms).reduce((next, id) => inRoom(next, id, (room) => {
    const typing = room.typing.filter((typist) => now - typist.at < TYPING_MS)
    const { muted_until, ...desk } = room.chat.desk
    const unmuted = muted_until !== undefined && Date.parse(muted_until) <= now
    if (typing.length === room.typing.length && !unmuted) return room
    return { ...room, typing, chat: unmuted ? { ...room.chat, desk } : room.chat }
  }), state)
}

/** Removes the messages whose timer has run out. */
function disappeared(state: State, now: number): State {
  const next = Object.keys(state.rooms).reduce((all, id) => inRoom(all, id, (room) => withoutExpired(room, now)), state)
  const appEnds = state.app !== null && isExpired(state.app.message, now)
  return next === state && !appEnds ? state : { ...next, app: appEnds ? null : next.app, erasures: next.erasures + 1 }
}

/** Forgets all that the page has of a chat whose history was cleared. What is left is loaded again. */
function cleared(state: State, id: string): State {
  const next = inRoom(state, id, (room) => ({ ...withoutMessages(room), thread: null, last: null, unseen: [], unsettled: 0, uncounted: 0, newAfter: null, notices: [] }))
  return { ...next, app: next.app?.message.chat === id ? null : next.app, erasures: next.erasures + 1 }
}

/** Sequence numbers start again with each run of the node. */
function anotherRun(state: State, event: LiveEvent): State {
  const rooms = Object.entries(state.rooms).map(([id, room]): [string, Room] => [id, { ...room, asOf: 0, deskAsOf: 0, lastAsOf: 0 }])
  return { ...state, run: event.run, seq: event.seq, rooms: Object.fromEntries(rooms) }
}

/** Without its node, the page does not know who types, nor how long a chat is without a host. */
function unheard(state: State): State {
  return Object.keys(state.rooms).reduce((next, id) => inRoom(next, id, (room) => ({ ...room, typing: [], hostlessSince: null })), state)
}

function withoutChat(state: State, id: string): State {
  const { [id]: _deleted, ...rooms } = state.rooms
  return {
    ...state,
    rooms,
    selected: state.selected === id ? null : state.selected,
    wanted: state.wanted?.chat === id ? null : state.wanted,
    app: state.app?.message.chat === id ? null : state.app,
    returning: state.returning.filter((join) => join.chat !== id),
  }
}

function withOrderNotice(room: Room, event: LiveEvent): Room {
  const orderNotice = orderNoticeOf(event)
  return orderNotice === undefined ? room : { ...room, orderNotice }
}

function live(state: State, event: LiveEvent, at: number): State {
  const known = event.run === state.run ? { ...state, seq: Math.max(state.seq, event.seq) } : anotherRun(state, event)
  if (event.type === 'device' || event.type === 'account') return { ...known, accountChanges: known.accountChanges + 1 }
  if (event.type === 'quit') return { ...known, quit: true }
  if (event.type === 'show') return { ...known, wantedChat: event.chat ?? null, invitedBy: event.link ?? known.invitedBy }
  if (!('chat' in event) || event.chat === undefined) return known
  if (event.type === 'deleted') return withoutChat(known, event.chat)
  if (event.type === 'typing') return typed(known, event, at)
  if (event.type === 'desk') {
    const { detail, seq } = event
    return detail === undefined ? known : inRoom(known, event.chat, (room) => withDesk(room, detail, seq))
  }
  const chat = chatOf(event)
  if (chat !== null && state.rooms[chat.id] === undefined) {
    const room = withOrderNotice(newRoom(chat, event.seq, at), event)
    return { ...known, rooms: { ...known.rooms, [chat.id]: room } }
  }
  return inRoom(known, event.chat, (room) => {
    const next = withOrderNotice(chat === null ? room : withChat(room, chat, event.seq, at), event)
    const messages = messagesOf(event)
    return messages.length === 0 ? next : { ...withMessages(next, messages, ownDevice(next.chat, state.node), at), lastAsOf: event.seq }
  })
}

function selected(state: State, id: string | null): State {
  const before = state.selected
  const left =
    before !== null && before !== id ? inRoom(state, before, (room) => ({ ...room, newAfter: null, thread: outdated(room.thread) })) : state
  const next = { ...left, selected: id }
  if (id === null || before === id) return next
  return inRoom(next, id, (room) => (unreadOf(room) > 0 ? withNewLine(room) : { ...room, newAfter: null }))
}

function inOutbox(room: Room, key: string, change: Partial<Queued>): Room {
  return { ...room, outbox: room.outbox.map((item) => (item.key === key ? { ...item, ...change } : item)) }
}

function withoutKey(room: Room, key: string): Room {
  return { ...room, outbox: room.outbox.filter((item) => item.key !== key) }
}

/** A running app hears what happens to its message, wherever the chat is scrolled to. It ends when the message is deleted. */
function withApp(state: State, messages: readonly Message[]): State {
  const message = messages.find(({ id }) => id === state.app?.message.id)
  if (message === undefined || state.app === null) return state
  return { ...state, app: message.app === undefined ? null : { ...state.app, message } }
}

/** A locked page forgets all chats, and starts again after it is unlocked. */
function withoutSecrets(state: State): State {
  const { quit, unanswered, desktop, wantedChat, invitedBy, nextToast } = state
  return { ...initialState, gate: { kind: 'passphrase' }, quit, unanswered, desktop, wantedChat, invitedBy, nextToast }
}

export function reduce(state: State, action: Action): State {
  const next = change(state, action)
  if (action.type === 'live' && action.event.type === 'cleared') return cleared(next, action.event.chat)
  if (action.type === 'live') {
    const messages = messagesOf(action.event)
    return withApp(messages.some((message) => message.deleted === true) ? { ...next, erasures: next.erasures + 1 } : next, messages)
  }
  return action.type === 'page' ? withApp(next, action.page.messages) : next
}

function change(state: State, action: Action): State {
  switch (action.type) {
    case 'opened':
      return opened(state, action)
    case 'last screen':
      return fromLastScreen(state, action)
    case 'loaded early':
      return loadedEarly(state, action.chat)
    case 'locked':
      return { ...state, quit: false, gate: { kind: 'locked', problem: action.problem } }
    case 'passphrase':
      return state.gate.kind === 'passphrase' ? state : withoutSecrets(state)
    case 'lasting':
      return { ...state, ...action.change }
    case 'connection': {
      const lostAt = action.to === 'open' ? null : (state.lostAt ?? action.at)
      return { ...(action.to === 'lost' ? unheard(state) : state), connection: action.to, lostAt }
    }
    case 'node':
      return { ...state, node: action.node }
    case 'live':
      return live(state, action.event, action.at)
    case 'chat': {
      const asOf = Math.min(action.asOf, state.seq)
      if (state.rooms[action.chat.id] === undefined) {
        const room = newRoom(action.chat, asOf, action.at)
        return { ...state, rooms: { ...state.rooms, [action.chat.id]: room } }
      }
      return inRoom(state, action.chat.id, (room) => withChat(room, action.chat, asOf, action.at))
    }
    case 'page':
      return inRoom(state, action.chat, (room) => withPage(room, action.page, action.where, action.full, action.at))
    case 'changes':
      return inRoom(state, action.chat, (room) => ({ ...room, changes: action.changes }))
    case 'previews':
      return previewed(state, action.previews, action.asOf, action.at)
    case 'quoted':
      return inRoom(state, action.chat, (room) => withQuoted(room, action.id, action.message))
    case 'thread':
      return inRoom(state, action.chat, (room) => ({ ...room, thread: action.from === null ? null : newThread(action.from) }))
    case 'thread loaded':
      return inRoom(state, action.chat, (room) => ({ ...room, thread: withLoaded(room.thread, action) }))
    case 'wanted':
      return { ...state, wanted: action.wanted }
    case 'app':
      return { ...state, app: action.app }
    case 'selected':
      return selected(state, action.chat)
    case 'clock':
      return disappeared(expired(state, action.at), action.at)
    case 'seen':
      return inRoom(state, action.chat, (room) => seen(room, action.position))
    case 'reported':
      return inRoom(state, action.chat, (room) => (room.unreported === action.message ? { ...room, unreported: null } : room))
    case 'returned':
      return inRoom(state, action.chat, (room) => (unreadOf(room) > 0 ? withNewLine(room) : room))
    case 'order notice dismissed':
      return inRoom(state, action.chat, (room) => ({ ...room, orderNotice: undefined }))
    case 'keeper link':
      return inRoom(state, action.chat, (room) => ({ ...room, keeperLink: action.link }))
    case 'persisting':
      return inRoom(state, action.chat, (room) => ({ ...room, persisting: Math.max(0, (room.persisting ?? 0) + action.change) }))
    case 'queued':
      return inRoom(state, action.chat, (room) => ({ ...room, outbox: [...room.outbox, action.item], newAfter: null }))
    case 'accepted':
      return inRoom(state, action.chat, (room) => {
        const next = withMessages(withoutKey(room, action.key), [action.message], action.message.author.device, room.lastActivity)
        const cameLive = [...room.messages, ...room.earlyMessages].some(({ id }) => id === action.message.id) // then this copy is the older one
        return cameLive ? { ...next, last: room.last } : next
      })
    case 'rejected':
      return inRoom(state, action.chat, (room) => {
        // The node has stored it anyway.
        if (room.outbox.some((item) => item.key === action.key && item.echo !== undefined)) return withoutKey(room, action.key)
        return inOutbox(room, action.key, { problem: action.problem, sending: false })
      })
    case 'sending':
      return inRoom(state, action.chat, (room) => inOutbox(room, action.key, { sending: action.sending, problem: undefined }))
    case 'stored':
      return inRoom(state, action.chat, (room) => inOutbox(room, action.key, { stored: action.files }))
    case 'dropped':
      return inRoom(state, action.chat, (room) => withoutKey(room, action.key))
    case 'join':
      return { ...state, join: action.join }
    case 'network':
      return { ...state, network: action.settings }
    case 'joins':
      return { ...state, joins: action.joins }
    case 'returning':
      return { ...state, returning: action.joins }
    case 'toast': {
      const toast = { ...action.toast, id: state.nextToast }
      return { ...state, toasts: [...state.toasts, toast].slice(-TOAST_LIMIT), nextToast: state.nextToast + 1 }
    }
    case 'toast closed':
      return { ...state, toasts: state.toasts.filter((toast) => toast.id !== action.id) }
  }
}
