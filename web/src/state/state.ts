/** The state of the page. Only `reduce` changes it. */
import type { AppRun, Change, Chat, Desk, Desktop, Device, Invite, Join, LinkPreview, LiveEvent, Message, MessagePage, NetworkSettings, NewPoll, Node, Preview, Problem } from '../api/types'
import type { OrderNotice } from './dissent'
import { isOwn } from './people'

/** How many messages of a chat the page keeps. The node has the others. */
export const WINDOW_LIMIT = 600
/** How many messages a full window drops at once, so that it is not cut for each new one. */
export const WINDOW_DROP = 200
export const PAGE_LIMIT = 100
/** How many messages from outside the window are kept because others reply to them. */
export const QUOTED_LIMIT = 200
/** Here the node stops counting unread messages. */
export const UNREAD_LIMIT = 1000
export const NOTICE_LIMIT = 50
export const TOAST_LIMIT = 4
/** "Is typing" ends after this time without news. */
export const TYPING_MS = 6_000

/** A message that the node has not stored yet. */
export interface Queued {
  key: string
  /** The text, the caption of files, or the question of a poll. */
  text: string
  replyTo?: string
  forwarded?: boolean
  poll?: Omit<NewPoll, 'question'>
  preview?: LinkPreview
  /** How many files it has. They are in `files/uploads`, under its key, unless they are lost. */
  files?: number
  /** The ids of its files, once the node has all of them. */
  stored?: string[]
  /** The browser has not persisted it, or not its files: the end of the tab would lose them. */
  volatile?: boolean
  at: string
  /** Whether a request is under way. */
  sending: boolean
  /** The id of the node's copy, if that arrived before the answer. The copy is shown instead. */
  echo?: string
  problem?: Problem
}

/** What the user sends. */
export type Outgoing = Pick<Queued, 'text' | 'replyTo' | 'forwarded' | 'poll' | 'preview'>

/** A line between the messages about a pause. */
export interface Notice {
  id: string
  at: number
  /** The id of the message above it; null at the beginning. */
  after: string | null
  /** How long messages were delayed. */
  gapMs: number
}

export interface Typist extends Device {
  at: number
}

/** The link that this page has made for a keeper. */
export interface KeeperLink {
  invite: Invite
  /** The keepers that the chat had then. */
  before: string[]
}

/** A message with all replies to it. It does not depend on the window. */
export interface Thread {
  /** The id of the message from which the user has opened it. */
  from: string
  /** The id of the message that began it; `from` until it is loaded. */
  id: string
  messages: Message[]
  loaded: boolean
}

export interface Room {
  chat: Chat
  /** The sequence number of the live event that `chat` is from. Older answers do not overwrite it. */
  asOf: number
  /** The same for `chat.desk`, which has live events of its own. */
  deskAsOf: number
  /** The same for `last`. */
  lastAsOf: number
  /** Invariant: settled messages by position, then unsettled ones in provisional order. */
  messages: Message[]
  loaded: boolean
  /** The messages are those of the last screen. The first page replaces them. */
  isStale?: boolean
  hasOlder: boolean
  /** Whether there are newer messages than those in the window. */
  hasNewer: boolean
  /** Messages that others reply to, by id, if they are not in the window. null: it was asked for, and is not here. */
  quoted: Record<string, Message | null>
  /** Live messages from before the first page is loaded. They may be newer than that page. */
  earlyMessages: Message[]
  /** The newest known message, also if no messages are loaded. */
  last: Message | null
  /** The thread that is shown in place of the messages. */
  thread: Thread | null
  outbox: Queued[]
  /** How many messages the user has sent that are not in the outbox yet, because the browser is persisting them. */
  persisting?: number
  /** Who came and went, and what was changed: all that the node has, oldest first. They are loaded with the messages. */
  changes: Change[]
  notices: Notice[]
  /** The latest notice about two orders, until the user dismisses it. */
  orderNotice?: OrderNotice
  /** Who is typing, and when that was last reported. */
  typing: Typist[]
  /** How far the user has read. The node may not know it yet. */
  read: number
  /** Ids of unread messages that are not settled. */
  unseen: string[]
  /** How many of them the node counts. The page may not know their ids. */
  unsettled: number
  /** The last message that the user saw before it was settled, until the node is told. */
  unreported: string | null
  /** Ids of messages that the user saw before they were settled. They count as read when they are. */
  seenEarly: string[]
  /** Unread messages that the node's count does not include yet. */
  uncounted: number
  /** The "New" line comes after this position. */
  newAfter: number | null
  /** The "New" line also comes after these messages, which the user had seen before they were settled. */
  newSkips?: readonly string[]
  keeperLink?: KeeperLink
  lastHost: Device | null
  /** Since when there is no host although enough members are online. */
  hostlessSince: number | null
  lastActivity: number
}

export interface Toast {
  id: number
  tone: 'problem' | 'good'
  title: string
  detail?: string
}

export type Connection = 'connecting' | 'open' | 'lost'
/** Which screen to show: `locked` asks the user to sign in, `passphrase` to unlock the node. */
export type Gate =
  | { kind: 'opening' }
  | { kind: 'locked'; problem: Problem | null }
  | { kind: 'passphrase' }
  | { kind: 'ready' }

/** What the page keeps while the node is locked. */
export interface Lasting {
  /** The node was told to stop, or has said that it does. Only its next start ends that. */
  quit: boolean
  /** The last attempt to connect got no answer at all. */
  unanswered: boolean
  desktop: Desktop | null
  /** A chat that the address or the desktop wants to be open, until the chats are there. */
  wantedChat: string | null
  /** An invite link that was opened outside the page. The user still has to press "Join". */
  invitedBy: string | null
}

export interface State extends Lasting {
  gate: Gate
  /** The chats are those of the last screen, and the node has yet to list them. */
  isStale: boolean
  /** Meanwhile, the chats that have been loaded one by one. */
  loadedEarly: string[]
  connection: Connection
  lostAt: number | null
  run: string | null
  seq: number
  node: Node | null
  /** Whom this device may contact; null until that is known. */
  network: NetworkSettings | null
  rooms: Record<string, Room>
  selected: string | null
  /** A message that the user wants to see, until its chat shows it. */
  wanted: { chat: string; message: string; position: number | null } | null
  /** The mini app that runs in this tab, with its message as it is now, and the place in it where it starts. */
  app: (AppRun & { message: Message; place?: string }) | null
  join: Join | null
  /** Joins that have not ended. */
  joins: Join[]
  /** Chats that this device is still rejoining. */
  returning: Join[]
  /** Counts the changes of the account and the devices that asked to use it, so that the page looks at both again. */
  accountChanges: number
  /** Counts how often messages were deleted or expired, so that an open search asks again. */
  erasures: number
  toasts: Toast[]
  nextToast: number
}

export const initialState: State = {
  quit: false,
  unanswered: false,
  desktop: null,
  wantedChat: null,
  invitedBy: null,
  gate: { kind: 'opening' },
  isStale: false,
  loadedEarly: [],
  connection: 'connecting',
  lostAt: null,
  run: null,
  seq: 0,
  node: null,
  network: null,
  rooms: {},
  selected: null,
  wanted: null,
  app: null,
  join: null,
  joins: [],
  returning: [],
  accountChanges: 0,
  erasures: 0,
  toasts: [],
  nextToast: 1,
}

/** Which messages to load: the newest, those before or after the window, or those around a position. */
export type PageWhere = 'latest' | 'older' | 'newer' | 'around'

export type Action =
  | { type: 'opened'; node: Node; chats: Chat[]; previews?: Preview[]; asOf: number; at: number }
  | { type: 'last screen'; node: Node; chats: Chat[]; previews: Preview[]; tails: Record<string, Message[]>; at: number }
  | { type: 'loaded early'; chat: string }
  | { type: 'locked'; problem: Problem | null }
  | { type: 'passphrase' }
  | { type: 'lasting'; change: Partial<Lasting> }
  | { type: 'connection'; to: Connection; at: number }
  | { type: 'node'; node: Node }
  | { type: 'network'; settings: NetworkSettings }
  | { type: 'live'; event: LiveEvent; at: number }
  | { type: 'chat'; chat: Chat; asOf: number; at: number }
  | { type: 'page'; chat: string; page: MessagePage; where: PageWhere; full: boolean; at: number }
  | { type: 'changes'; chat: string; changes: Change[] }
  | { type: 'previews'; previews: Preview[]; asOf: number; at: number }
  | { type: 'selected'; chat: string | null }
  | { type: 'wanted'; wanted: State['wanted'] }
  | { type: 'app'; app: State['app'] }
  | { type: 'quoted'; chat: string; id: string; message: Message | null }
  | { type: 'thread'; chat: string; from: Message | null }
  | { type: 'thread loaded'; chat: string; from: string; id: string; messages: Message[] }
  | { type: 'seen'; chat: string; position?: number }
  | { type: 'reported'; chat: string; message: string }
  | { type: 'returned'; chat: string }
  | { type: 'keeper link'; chat: string; link: KeeperLink | undefined }
  | { type: 'clock'; at: number }
  | { type: 'persisting'; chat: string; change: 1 | -1 }
  | { type: 'queued'; chat: string; item: Queued }
  | { type: 'accepted'; chat: string; key: string; message: Message }
  | { type: 'rejected'; chat: string; key: string; problem: Problem }
  | { type: 'sending'; chat: string; key: string; sending: boolean }
  | { type: 'stored'; chat: string; key: string; files: string[] | undefined }
  | { type: 'dropped'; chat: string; key: string }
  | { type: 'join'; join: Join | null }
  | { type: 'joins'; joins: Join[] }
  | { type: 'returning'; joins: Join[] }
  | { type: 'order notice dismissed'; chat: string }
  | { type: 'toast'; toast: Omit<Toast, 'id'> }
  | { type: 'toast closed'; id: number }

/** The number of unread messages: the node's count, corrected by what the node does not know yet. A request has none. */
export function unreadOf(room: Room): number {
  const { chat, read } = room
  if (chat.request !== undefined || chat.blocked === true) return 0
  if (read >= chat.position) return unsettledUnread(room)
  const reported = chat.desk.read_position
  const since = read <= reported ? [] : room.messages.filter((message) =>
    message.position !== null && message.position > reported && message.position <= read && message.read_ahead !== true && !isOwn(chat, chat.me, message))
  return Math.max(0, chat.desk.unread - (chat.desk.unread_unsettled ?? 0) + room.uncounted - since.length) + unsettledUnread(room)
}

/** The number of unread messages that are not settled. */
export function unsettledUnread(room: Room): number {
  return Math.max(room.unseen.length, room.unsettled)
}

/** Whether a chat has unread messages, or the user has marked it as unread. */
export function looksUnread(room: Room): boolean {
  return room.chat.desk.marked_unread === true || unreadOf(room) > 0
}

/** Whether a chat sends no notifications now. */
export function isMuted({ notify, muted_until }: Desk): boolean {
  return notify === 'none' || muted_until !== undefined
}

/** The unread messages of all chats that are not muted, for the tab's title. */
export function totalUnread(state: State): number {
  const heard = Object.values(state.rooms).filter((room) => !isMuted(room.chat.desk))
  return heard.reduce((sum, room) => sum + unreadOf(room), 0)
}

/** Sorts rooms for the chat list: pinned, active, left, archived; each by their latest message. */
export function sortedRooms(rooms: State['rooms']): Room[] {
  const place = ({ chat: { desk, phase } }: Room) =>
    desk.archived === true ? 3 : desk.pinned === true ? 0 : phase === 'left' || phase === 'removed' ? 2 : 1
  return Object.values(rooms).sort((a, b) => place(a) - place(b) || b.lastActivity - a.lastActivity)
}

/** Returns the sorted rooms without the archived ones, except for the selected one. */
export function unarchivedRooms({ rooms, selected }: Pick<State, 'rooms' | 'selected'>): Room[] {
  return sortedRooms(rooms).filter(({ chat }) => chat.desk.archived !== true || chat.id === selected)
}

export function selectedRoom(state: State): Room | null {
  return state.selected === null ? null : (state.rooms[state.selected] ?? null)
}

/** This node's device in a chat. */
export function ownDevice(chat: Chat, node: Node | null): string {
  return chat.me ?? node?.device ?? ''
}

/** Reports whether the page has a chat only from the last screen. */
export const isStaleChat = ({ isStale, loadedEarly }: State, chat: string) => isStale && !loadedEarly.includes(chat)
