/** The client of the node's local API. */
import type { GalleryKind } from '../gallery/types'
import type { Prepared } from '../files/prepare'
import { eventExpander } from './brief'
import { callRoutes } from './calls'
import { importRoutes } from './imports'
import { type Send, send } from './request'
import { encodeQuery, type Query, urlOf } from './routes'
import { scheduledRoutes } from './scheduled'
import { storageRoutes } from './storage'
import { wakeRoutes } from './wake'
import { sent } from './sent'
import { fetchBackup, type Passphrases, sendBackup } from './backupFile'
import { fetchExport } from './exportFile'
import { fileUrl, messagePath } from './paths'
import { download, post, upload } from './transfer'
import type { LiveListener, OnProgress, Transport } from './transport'
import type {
  ChatChange, ChatFile, DeskChange, JoinTarget, LinkPreview, LiveEvent, MessagePage, NetworkChange, NewBackupSchedule, NewPoll,
  NewSubscription, NewUpdate, NotifyOffer, NotifySettings, Privacy, RestoreFrom, SearchQuery, ServerAnswer,
} from './types'

/** For requests that take longer: a passphrase is slow on purpose, and the node gives a search or clearing a history 30 s. */
const SLOW_TIMEOUT_MS = 45_000

export type PageRange = Omit<NonNullable<Query<'get', '/chats/{chat}/messages'>>, 'since'> & { since?: Date; limit: number }

export class Api {
  readonly #transport: Transport

  constructor(transport: Transport) {
    this.#transport = transport
  }

  readonly #send: Send = (method, route, ...options) => send(this.#transport, method, route, ...options)

  readonly calls = callRoutes(this.#send)
  readonly imports = importRoutes(this.#send, (route, options) => post(this.#transport, route, options))
  readonly scheduled = scheduledRoutes(this.#send)
  readonly storage = storageRoutes(this.#send, SLOW_TIMEOUT_MS)
  readonly wake = wakeRoutes(this.#send)
  lock = () => this.#send('get', '/lock')
  lockNow = () => this.#send('post', '/lock', { body: {}, timeoutMs: SLOW_TIMEOUT_MS })
  unlock = (passphrase: string) => this.#send('post', '/unlock', { body: { passphrase }, timeoutMs: SLOW_TIMEOUT_MS })
  /** Without `old` it sets a passphrase, without `new` it removes the old one. */
  setPassphrase = (change: { old?: string; new?: string }) => this.#send('put', '/lock', { body: change, timeoutMs: SLOW_TIMEOUT_MS })
  account = () => this.#send('get', '/account')
  setWordsSaved = (saved: boolean) => this.#send('patch', '/account', { body: { words_saved: saved } })
  setServerFile = (use: boolean) => this.#send('put', '/account/server-file', { body: { use } })
  words = async (passphrase?: string) =>
    (await this.#send('post', '/account/words', { body: { passphrase }, timeoutMs: SLOW_TIMEOUT_MS })).words ?? []
  exportAccount = (passphrase: string, current?: string) =>
    this.#send('post', '/account/export', { body: { passphrase, current }, timeoutMs: SLOW_TIMEOUT_MS })
  /** Uses an account that the user has already. With a device link, it is called until the other device has confirmed. */
  restoreAccount = (from: RestoreFrom) => this.#send('post', '/account/restore', { body: from, timeoutMs: SLOW_TIMEOUT_MS })
  backups = () => this.#send('get', '/backup')
  makeBackup = (passphrases: Passphrases, signal: AbortSignal) => fetchBackup(this.#transport, passphrases, signal)
  confirmBackup = () => this.#send('post', '/backup/saved', { body: {} })
  scheduleBackups = (schedule: NewBackupSchedule) => this.#send('put', '/backup/schedule', { body: schedule, timeoutMs: SLOW_TIMEOUT_MS })
  runBackupSchedule = () => this.#send('post', '/backup/schedule/run', { body: {} })
  endBackupSchedule = () => this.#send('delete', '/backup/schedule')
  /** Restores a backup or an account file. The node starts again. */
  restoreFile = (file: File, passphrase: string, onProgress: OnProgress) => sendBackup(this.#transport, file, passphrase, onProgress)
  devices = () => this.#send('get', '/account/devices')
  /** Creates a link for a new device. Earlier links stop working, and a device that used one is declined. */
  addDevice = (byMail = false) => this.#send('post', '/account/devices', { query: byMail ? { by_mail: true } : undefined, body: {} })
  beginMove = (passphrase?: string) => this.#send('post', '/account/move', { body: { passphrase }, timeoutMs: SLOW_TIMEOUT_MS })
  finishMove = () => this.#send('post', '/account/move/finish', { body: {} })
  cancelMove = () => this.#send('delete', '/account/move')
  confirmDevice = (code: string) => this.#send('post', '/account/devices/confirm', { body: { code } })
  renameDevice = (device: string, name: string) => this.#send('patch', '/account/devices/{device}', { path: { device }, body: { name } })
  revokeDevice = (device: string) => this.#send('delete', '/account/devices/{device}', { path: { device } })
  /** Restarts the node as a new device. With a passphrase, it is locked afterwards. */
  renewDevice = () => this.#send('post', '/account/devices/renew', { body: {}, timeoutMs: SLOW_TIMEOUT_MS })
  safety = (chat: string, account: string) => this.#send('get', '/chats/{chat}/safety/{account}', { path: { chat, account } })
  setVerified = (chat: string, account: string, verified: boolean) =>
    this.#send('put', '/chats/{chat}/safety/{account}', { path: { chat, account }, body: { verified } })

  node = () => this.#send('get', '/node')
  outboxKey = () => this.#send('get', '/node/outbox-key')
  /** Stops the node, after it has handed over the chats that it hosts. */
  shutDown = () => this.#send('post', '/shutdown', { body: {} })
  desktop = () => this.#send('get', '/desktop')
  setAutostart = (autostart: boolean) => this.#send('put', '/desktop', { body: { autostart } })
  notifications = () => this.#send('get', '/notifications')
  changeNotifications = (change: Partial<NotifySettings>) => this.#send('patch', '/notifications', { body: change })
  /** Says what this page can do about a notification, and returns whether it is the one to tell the user. */
  offerToNotify = (offer: NotifyOffer) => this.#send('post', '/notifications/offers', { body: offer })
  network = () => this.#send('get', '/network')
  privacy = () => this.#send('get', '/privacy')
  setPrivacy = (wanted: Partial<Privacy>) => this.#send('put', '/privacy', { body: wanted })
  linkPreviews = () => this.#send('get', '/link-previews')
  setLinkPreviews = (on: boolean) => this.#send('put', '/link-previews', { body: { on } })
  /** Has the node fetch the page of a text's first link. */
  previewLink = (text: string) => this.#send('post', '/link-previews', { body: { text }, timeoutMs: SLOW_TIMEOUT_MS })
  /** Finds the place in a pasted text, and returns the text of its message. */
  readPlace = (text: string) => this.#send('post', '/locations', { body: { text } })
  networkSettings = () => this.#send('get', '/network/settings')
  changeNetwork = (change: NetworkChange) => this.#send('patch', '/network/settings', { body: change })
  rename = (name: string) => this.#send('patch', '/node', { body: { name } })
  chats = () => this.#send('get', '/chats')
  previews = async () => (await this.#send('get', '/previews')).previews
  chat = (chat: string) => this.#send('get', '/chats/{chat}', { path: { chat } })
  /** With people and no title, the chat has their names, and there is only one of the same people. */
  createChat = (title: string, people: string[] = [], history?: boolean, noServer = false) =>
    this.#send('post', '/chats', { body: { title, with: people, history, no_server: noServer || undefined }, timeoutMs: SLOW_TIMEOUT_MS })
  /** Returns the user's notes to self, which are created if there are none. */
  openNotes = () => this.#send('post', '/chats', { body: { notes: true } })
  startAnew = (chat: string, without: string[], text: string) =>
    this.#send('post', '/chats/{chat}/anew', { path: { chat }, body: { without, text }, timeoutMs: SLOW_TIMEOUT_MS })
  addPeople = (chat: string, accounts: string[]) => this.#send('post', '/chats/{chat}/members', { path: { chat }, body: { accounts } })
  start = (chat: string) => this.#send('post', '/chats/{chat}/start', { path: { chat }, body: {} })
  leave = (chat: string) => this.#send('post', '/chats/{chat}/leave', { path: { chat }, body: {} })
  accept = (chat: string) => this.#send('post', '/chats/{chat}/accept', { path: { chat }, body: {} })
  blocked = async () => (await this.#send('get', '/blocked')).blocked
  /** Returns who is blocked afterwards. */
  setBlocked = async (account: string, blocked: boolean) =>
    (await this.#send(blocked ? 'put' : 'delete', '/blocked/{account}', { path: { account } })).blocked
  deleteChat = (chat: string, discard?: true) => this.#send('delete', '/chats/{chat}', { path: { chat }, query: { discard }, timeoutMs: SLOW_TIMEOUT_MS })
  invite = (chat: string) => this.#send('post', '/chats/{chat}/invites', { path: { chat }, body: {} })
  lastingLink = (chat: string) => this.#send('get', '/chats/{chat}/link', { path: { chat } })
  inviteLasting = (chat: string, approval: boolean, reset: boolean) => this.#send('post', '/chats/{chat}/invites', { path: { chat }, body: { lasting: true, approval, reset } })
  /** Returns an open link again, with today's members. */
  inviteAgain = (chat: string, link: string) => this.#send('put', '/chats/{chat}/invites', { path: { chat }, body: { link } })
  mailbox = (chat: string) => this.#send('get', '/chats/{chat}/mailbox', { path: { chat } })
  /** Without relays, the node chooses them. It tests each one first. */
  setMailbox = (chat: string, relays?: string[]) =>
    this.#send('put', '/chats/{chat}/mailbox', { path: { chat }, body: { relays }, timeoutMs: SLOW_TIMEOUT_MS })
  checkSetupLink = (link: string) => this.#send('post', '/setup-link/check', { body: { link }, timeoutMs: SLOW_TIMEOUT_MS })
  /** Without a link, it adds the user's home server. */
  addServer = (chat: string, link: string) => this.#send('post', '/chats/{chat}/server-request', { path: { chat }, body: { link }, timeoutMs: SLOW_TIMEOUT_MS })
  cancelServerRequest = (chat: string) => this.#send('delete', '/chats/{chat}/server-request', { path: { chat } })
  serverDependents = (chat: string) => this.#send('get', '/chats/{chat}/server/dependents', { path: { chat } })
  homeServer = () => this.#send('get', '/home-server')
  answerHomeServer = (chat: string, use: boolean) => this.#send('put', '/home-server', { body: { chat, use } })
  answerServer = (chat: string, keeper: string, answer: ServerAnswer) =>
    this.#send('put', '/chats/{chat}/server', { path: { chat }, body: { keeper, answer }, timeoutMs: SLOW_TIMEOUT_MS })
  deleteMailbox = (chat: string) => this.#send('delete', '/chats/{chat}/mailbox', { path: { chat } })
  inviteKeeper = (chat: string) => this.#send('post', '/chats/{chat}/invites', { path: { chat }, body: { keeper: true } })
  join = (target: JoinTarget) => this.#send('post', '/joins', { body: target })
  watch = (chat: string) => this.#send('post', '/chats/{chat}/watch', { path: { chat }, body: {} })
  typing = (chat: string) => this.#send('post', '/chats/{chat}/typing', { path: { chat }, body: {} })
  read = (chat: string, position: number) => this.#send('post', '/chats/{chat}/read', { path: { chat }, body: { position } })
  readThrough = (chat: string, message: string) =>
    this.#send('post', '/chats/{chat}/read', { path: { chat }, body: { position: 0, message } })
  setDesk = (chat: string, change: DeskChange) => this.#send('patch', '/chats/{chat}/desk', { path: { chat }, body: change })
  /** What kind of link a pasted text holds, if any. */
  pasted = async (text: string) => (await this.#send('post', '/pasted', { body: { text } })).kind
  isMoveLink = async (text: string) => (await this.#send('post', '/pasted', { body: { text } })).move === true
  /** A text as a QR code, in SVG. */
  qr = async (text: string) => (await this.#send('post', '/qr', { body: { text } })).qr_svg

  /** Returns the joins that have not ended, and the failed ones through a mailbox that the user has not dismissed. */
  joins = async () => {
    const { joins, failed = [] } = await this.#send('get', '/joins')
    return [...joins, ...failed.filter((join) => join.mailbox === true)]
  }
  cancelJoin = (join: string) => this.#send('delete', '/joins/{join}', { path: { join } })
  joinState = (join: string) => this.#send('get', '/joins/{join}', { path: { join } })

  handover = (chat: string, device?: string) =>
    this.#send('post', '/chats/{chat}/handover', { path: { chat }, body: device === undefined ? {} : { device } })
  setSteadyHost = (chat: string, device: string) => this.#send('post', '/chats/{chat}/handover', { path: { chat }, body: { device, stay: true } })

  /** Continues the chat without these devices. */
  continueWithout = (chat: string, without: string[]) =>
    this.#send('post', '/chats/{chat}/continue', { path: { chat }, body: { without } })

  /** Takes this device to the members who go on in another copy of the chat. */
  joinThem = (chat: string, question: string) => this.#send('post', '/chats/{chat}/join-them', { path: { chat }, query: { question }, body: {} })

  answerKnock = (chat: string, device: string, admit: boolean) =>
    this.#send('post', '/chats/{chat}/knocks/{device}', { path: { chat, device }, body: { admit } })

  /** The node stores one message for each key, so sending again is safe. */
  send = (chat: string, key: string, text: string, replyTo?: string, more: { files?: string[]; forwarded?: boolean; link_preview?: LinkPreview } = {}) =>
    this.#send('post', '/chats/{chat}/messages', {
      path: { chat },
      header: { 'Idempotency-Key': key },
      body: { text, reply_to: replyTo, ...more },
    })


  /** Stores a file on the node, for a message that `send` sends. */
  upload = (file: Prepared, onProgress: OnProgress, signal: AbortSignal) => upload(this.#transport, file, onProgress, signal)

  /** A page of a chat's gallery. `before` is the `next` of the page before. */
  gallery = (chat: string, kind: GalleryKind, before?: number) =>
    this.#send('get', '/chats/{chat}/gallery', { path: { chat }, query: { imported: true, kind, before } })

  /** Reads a file. The node fetches it from other members if necessary. */
  readFile = (chat: string, file: ChatFile, onProgress: OnProgress, signal: AbortSignal) =>
    download(this.#transport, fileUrl(chat, file), file.size, onProgress, signal)

  message = (chat: string, message: string) =>
    this.#send('get', '/chats/{chat}/messages/{device}/{seq}', { path: messagePath(chat, message) })

  /** Returns the thread that a message is in, with its last replies, or those before a position. */
  thread = (chat: string, message: string, before?: number) =>
    this.#send('get', '/chats/{chat}/messages/{device}/{seq}/thread', { path: messagePath(chat, message), query: { limit: 500, before } })

  edit = (chat: string, message: string, text: string) =>
    this.#send('patch', '/chats/{chat}/messages/{device}/{seq}', { path: messagePath(chat, message), body: { text } })

  deleteMessage = (chat: string, message: string) =>
    this.#send('delete', '/chats/{chat}/messages/{device}/{seq}', { path: messagePath(chat, message) })

  deleteHere = (chat: string, message: string) =>
    this.#send('delete', '/chats/{chat}/messages/{device}/{seq}/here', { path: messagePath(chat, message) })

  clearHistory = (chat: string) => this.#send('delete', '/chats/{chat}/history', { path: { chat }, timeoutMs: SLOW_TIMEOUT_MS })

  receipts = (chat: string, message: string) =>
    this.#send('get', '/chats/{chat}/messages/{device}/{seq}/receipts', { path: messagePath(chat, message) })
  trace = (chat: string, message: string, wake: boolean) =>
    this.#send('get', '/chats/{chat}/messages/{device}/{seq}/trace', { path: messagePath(chat, message), query: { wake } })
  star = (chat: string, message: string, on: boolean) =>
    this.#send(on ? 'put' : 'delete', '/chats/{chat}/messages/{device}/{seq}/star', { path: messagePath(chat, message) })
  stars = (chat?: string) => this.#send('get', '/stars', { query: chat === undefined ? undefined : { chat } })
  pin = (chat: string, message: string, on: boolean) =>
    this.#send(on ? 'put' : 'delete', '/chats/{chat}/messages/{device}/{seq}/pin', { path: messagePath(chat, message) })
  react = (chat: string, message: string, emoji: string, on: boolean) =>
    this.#send(on ? 'put' : 'delete', '/chats/{chat}/messages/{device}/{seq}/reactions/{emoji}', {
      path: { ...messagePath(chat, message), emoji },
    })

  /** The node stores one poll for each key, so sending again is safe. */
  sendPoll = (chat: string, key: string, poll: NewPoll) =>
    this.#send('post', '/chats/{chat}/polls', { path: { chat }, header: { 'Idempotency-Key': key }, body: poll }).then(sent)

  choose = (chat: string, message: string, option: number, back: boolean) =>
    this.#send('post', '/chats/{chat}/polls/{device}/{seq}/choices', { path: messagePath(chat, message), body: { option, back } })

  closePoll = (chat: string, message: string) =>
    this.#send('post', '/chats/{chat}/polls/{device}/{seq}/close', { path: messagePath(chat, message), body: {} })

  /** Returns where the node serves a mini app. The app may have to come from another member first. */
  startApp = (chat: string, message: string) =>
    this.#send('post', '/chats/{chat}/apps/{device}/{seq}/runs', { path: messagePath(chat, message), body: {}, timeoutMs: SLOW_TIMEOUT_MS })
  appDatabases = async (chat: string, message: string) =>
    (await this.#send('get', '/chats/{chat}/apps/{device}/{seq}/databases', { path: messagePath(chat, message) })).snapshot
  keepAppDatabases = (chat: string, message: string, snapshot: string) =>
    this.#send('put', '/chats/{chat}/apps/{device}/{seq}/databases', {
      path: messagePath(chat, message),
      body: { snapshot },
      timeoutMs: SLOW_TIMEOUT_MS,
    })
  listenRealtime = (chat: string, message: string, from: number, signal: AbortSignal) =>
    this.#send('get', '/chats/{chat}/apps/{device}/{seq}/realtime', { path: messagePath(chat, message), query: { from }, signal })
  sendRealtime = (chat: string, message: string, packets: string[]) =>
    this.#send('post', '/chats/{chat}/apps/{device}/{seq}/realtime', { path: messagePath(chat, message), body: { packets } })
  storeForApp = (chat: string, message: string, items: Record<string, string>) =>
    this.#send('put', '/chats/{chat}/apps/{device}/{seq}/storage', { path: messagePath(chat, message), body: { items } })
  appUpdates = (chat: string, message: string, after: number) =>
    this.#send('get', '/chats/{chat}/apps/{device}/{seq}/updates', { path: messagePath(chat, message), query: { after } })
  updateApp = (chat: string, message: string, update: NewUpdate) =>
    this.#send('post', '/chats/{chat}/apps/{device}/{seq}/updates', { path: messagePath(chat, message), body: update })

  picture = (hash: string) => {
    const url = urlOf('get', '/pictures/{picture}', { path: { picture: hash } })
    return download(this.#transport, url, 0, () => undefined, AbortSignal.timeout(SLOW_TIMEOUT_MS))
  }
  /** Sets the picture of a chat, or without one the user's. null removes it. */
  setPicture = (picture: Blob | null, chat?: string) => {
    const timeoutMs = SLOW_TIMEOUT_MS
    if (chat === undefined) {
      if (picture === null) return this.#send('delete', '/picture', { timeoutMs })
      return this.#send('put', '/picture', { body: picture, timeoutMs })
    }
    if (picture === null) return this.#send('delete', '/chats/{chat}/picture', { path: { chat }, timeoutMs })
    return this.#send('put', '/chats/{chat}/picture', { path: { chat }, body: picture, timeoutMs })
  }

  changeChat = (chat: string, change: ChatChange) =>
    this.#send('patch', '/chats/{chat}', { path: { chat }, body: change })

  browsers = async () => (await this.#send('get', '/browsers')).browsers
  signOut = (browser: string) => this.#send('delete', '/browsers/{id}', { path: { id: browser } })
  pairing = () => this.#send('get', '/pairing')
  beginPairing = () => this.#send('post', '/pairing', { body: {} })
  push = () => this.#send('get', '/push')
  subscribe = (browser: string, body: NewSubscription) => this.#send('put', '/push/{id}', { path: { id: browser }, body })
  unsubscribe = (browser: string) => this.#send('delete', '/push/{id}', { path: { id: browser } })
  setRole = (chat: string, account: string, role: 'admin' | 'member' | 'founder') =>
    this.#send('put', '/chats/{chat}/members/{account}/role', { path: { chat, account }, body: { role } })

  changes = (chat: string) => this.#send('get', '/chats/{chat}/changes', { path: { chat } })
  invites = (chat: string) => this.#send('get', '/chats/{chat}/invites', { path: { chat } })
  cancelInvite = (chat: string, id: string) => this.#send('delete', '/chats/{chat}/invites/{id}', { path: { chat, id } })

  removeMember = (chat: string, device: string, query: { delete_messages?: boolean; everywhere?: boolean } = {}) =>
    this.#send('delete', '/chats/{chat}/members/{device}', { path: { chat, device }, query })

  messages = async (chat: string, range: PageRange): Promise<MessagePage> => {
    const page = await this.#send('get', '/chats/{chat}/messages', {
      path: { chat },
      query: { ...range, since: range.since?.toISOString() },
    })
    return { ...page, messages: page.messages ?? [] }
  }

  /** Returns the whole chat as a page that proves itself. */
  exportChat = (chat: string, onBytes: (total: number) => void, signal: AbortSignal) => fetchExport(this.#transport, chat, onBytes, signal)

  search = (query: SearchQuery) => this.#send('get', '/search', { query: { imported: true, ...query }, timeoutMs: SLOW_TIMEOUT_MS })

  /** Subscribes to live events. They start after `from`, or now. */
  live(from: { run: string; seq: number } | null, listener: LiveListener<LiveEvent>): () => void {
    const query = encodeQuery({ since: from?.seq, run: from?.run, brief: true, skim: true } satisfies Query<'get', '/live'>)
    const expand = eventExpander()
    return this.#transport.live(query, { opened: () => listener.opened(), event: (event) => listener.event(expand(event)), closed: () => listener.closed() })
  }
}
