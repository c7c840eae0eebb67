/** The client of the node's local API. */
import type { GalleryKind, GalleryPage } from '../gallery/types'
import type { Prepared } from '../files/prepare'
import { eventExpander } from './brief'
import { callRoutes } from './calls'
import { importRoutes } from './imports'
import { type Call, send } from './request'
import { scheduledRoutes } from './scheduled'
import { sent } from './sent'
import { fetchBackup, type Passphrases, sendBackup } from './backupFile'
import { fetchExport } from './exportFile'
import { download, post, upload } from './transfer'
import type { LiveListener, OnProgress, Transport } from './transport'
import type {
  Account, AppRun, AppUpdates, Backups, Blocked, Browser, Change, Chat, ChatChange, ChatFile, ChatList, Desk, DeskChange, Desktop, Devices, Found, Hit, Invite, Join, JoinTarget, LinkPreview, LiveEvent, Lock, Mailbox, Message, MessagePage, Network, NetworkChange, NetworkSettings, NewBackupSchedule, NewPoll, NewSubscription, NewUpdate, Node, NotifyOffer, NotifySettings, OpenInvite, Pairing, PairingCode, Place, Preview, Privacy, Push, Receipt, RestoreFrom, Safety, SearchQuery, ServerAnswer, Storage, ThreadPage, Trace, Wake,
} from './types'

/** For requests that take longer: a passphrase is slow on purpose, and the node gives a search or clearing a history 30 s. */
const SLOW_TIMEOUT_MS = 45_000

const part = encodeURIComponent

/** The path of a message, or of the poll or app in it. The id has two parts: the author's device, and a number. */
const messagePath = (chat: string, message: string, as: 'messages' | 'polls' | 'apps' = 'messages') =>
  `/chats/${part(chat)}/${as}/${message.split('/').map(part).join('/')}`

export interface PageRange {
  since?: Date
  after?: number
  before?: number
  limit: number
}

export class Api {
  readonly #transport: Transport

  constructor(transport: Transport) {
    this.#transport = transport
  }

  #call<T>(path: string, call: Call = {}): Promise<T> {
    return send<T>(this.#transport, path, call)
  }

  #post<T>(path: string, body: unknown = {}, headers?: Record<string, string>): Promise<T> {
    return this.#call<T>(path, { method: 'POST', body, headers })
  }

  #slow<T>(method: string, path: string, body: unknown = {}): Promise<T> {
    return this.#call<T>(path, { method, body, timeoutMs: SLOW_TIMEOUT_MS })
  }

  readonly calls = callRoutes((path, call) => this.#call(path, call))
  readonly imports = importRoutes((path, call) => this.#call(path, call), (path, body, onProgress, signal) => post(this.#transport, path, body, { onProgress, signal }))
  readonly scheduled = scheduledRoutes((path, call) => this.#call(path, call))
  lock = () => this.#call<Lock>('/lock')
  lockNow = () => this.#slow<Lock>('POST', '/lock')
  unlock = (passphrase: string) => this.#slow<Lock>('POST', '/unlock', { passphrase })
  /** Without `old` it sets a passphrase, without `new` it removes the old one. */
  setPassphrase = (change: { old?: string; new?: string }) => this.#slow<Lock>('PUT', '/lock', change)
  account = () => this.#call<Account>('/account')
  setWordsSaved = (saved: boolean) => this.#call<Account>('/account', { method: 'PATCH', body: { words_saved: saved } })
  words = async (passphrase?: string) =>
    (await this.#slow<{ words: string[] | null }>('POST', '/account/words', { passphrase })).words ?? []
  exportAccount = (passphrase: string, current?: string) =>
    this.#slow<{ name: string; file: string }>('POST', '/account/export', { passphrase, current })
  /** Uses an account that the user has already. With a device link, it is called until the other device has confirmed. */
  restoreAccount = (from: RestoreFrom) => this.#slow<{ done: boolean; code?: string; mailed?: boolean }>('POST', '/account/restore', from)
  backups = () => this.#call<Backups>('/backup')
  makeBackup = (passphrases: Passphrases, signal: AbortSignal) => fetchBackup(this.#transport, passphrases, signal)
  confirmBackup = () => this.#post<Backups>('/backup/saved')
  scheduleBackups = (schedule: NewBackupSchedule) => this.#slow<Backups>('PUT', '/backup/schedule', schedule)
  runBackupSchedule = () => this.#post<Backups>('/backup/schedule/run')
  endBackupSchedule = () => this.#call<Backups>('/backup/schedule', { method: 'DELETE' })
  /** Restores a backup or an account file. The node starts again. */
  restoreFile = (file: File, passphrase: string, onProgress: OnProgress) => sendBackup(this.#transport, file, passphrase, onProgress)
  devices = () => this.#call<Devices>('/account/devices')
  /** Creates a link for a new device. Earlier links stop working, and a device that used one is declined. */
  addDevice = (byMail = false) => this.#post<Invite>(byMail ? '/account/devices?by_mail=true' : '/account/devices')
  confirmDevice = () => this.#post<Devices>('/account/devices/confirm')
  renameDevice = (device: string, name: string) => this.#call<Devices>(`/account/devices/${part(device)}`, { method: 'PATCH', body: { name } })
  revokeDevice = (device: string) => this.#call<Devices>(`/account/devices/${part(device)}`, { method: 'DELETE' })
  /** Restarts the node as a new device. With a passphrase, it is locked afterwards. */
  renewDevice = () => this.#slow<Lock>('POST', '/account/devices/renew')
  safety = (chat: string, account: string) => this.#call<Safety>(`/chats/${part(chat)}/safety/${part(account)}`)
  setVerified = (chat: string, account: string, verified: boolean) =>
    this.#call<Safety>(`/chats/${part(chat)}/safety/${part(account)}`, { method: 'PUT', body: { verified } })

  node = () => this.#call<Node>('/node')
  outboxKey = () => this.#call<{ key: string }>('/node/outbox-key')
  /** Stops the node, after it has handed over the chats that it hosts. */
  shutDown = () => this.#post<void>('/shutdown')
  desktop = () => this.#call<Desktop>('/desktop')
  setAutostart = (autostart: boolean) => this.#call<Desktop>('/desktop', { method: 'PUT', body: { autostart } })
  notifications = () => this.#call<NotifySettings>('/notifications')
  changeNotifications = (change: Partial<NotifySettings>) => this.#call<NotifySettings>('/notifications', { method: 'PATCH', body: change })
  /** Says what this page can do about a notification, and returns whether it is the one to tell the user. */
  offerToNotify = (offer: NotifyOffer) => this.#post<{ chosen: boolean }>('/notifications/offers', offer)
  network = () => this.#call<Network>('/network')
  privacy = () => this.#call<Privacy>('/privacy')
  setPrivacy = (wanted: Partial<Privacy>) => this.#call<Privacy>('/privacy', { method: 'PUT', body: wanted })
  linkPreviews = () => this.#call<{ on: boolean }>('/link-previews')
  setLinkPreviews = (on: boolean) => this.#call<{ on: boolean }>('/link-previews', { method: 'PUT', body: { on } })
  /** Has the node fetch the page of a text's first link. */
  previewLink = (text: string) => this.#slow<LinkPreview>('POST', '/link-previews', { text })
  /** Finds the place in a pasted text, and returns the text of its message. */
  readPlace = (text: string) => this.#post<Place & { text: string }>('/locations', { text })
  networkSettings = () => this.#call<NetworkSettings>('/network/settings')
  changeNetwork = (change: NetworkChange) => this.#call<NetworkSettings>('/network/settings', { method: 'PATCH', body: change })
  rename = (name: string) => this.#call<Node>('/node', { method: 'PATCH', body: { name } })
  chats = () => this.#call<ChatList>('/chats')
  previews = async () => (await this.#call<{ previews: Preview[] }>('/previews')).previews
  chat = (chat: string) => this.#call<Chat>(`/chats/${part(chat)}`)
  /** With people and no title, the chat has their names, and there is only one of the same people. */
  createChat = (title: string, people: string[] = [], history?: boolean) => this.#post<Chat>('/chats', { title, with: people, history })
  /** Returns the user's notes to self, which are created if there are none. */
  openNotes = () => this.#post<Chat>('/chats', { notes: true })
  addPeople = (chat: string, accounts: string[]) => this.#post<void>(`/chats/${part(chat)}/members`, { accounts })
  start = (chat: string) => this.#post<void>(`/chats/${part(chat)}/start`)
  leave = (chat: string) => this.#post<void>(`/chats/${part(chat)}/leave`)
  accept = (chat: string) => this.#post<void>(`/chats/${part(chat)}/accept`)
  blocked = async () => (await this.#call<{ blocked: Blocked[] }>('/blocked')).blocked
  /** Returns who is blocked afterwards. */
  setBlocked = async (account: string, blocked: boolean) =>
    (await this.#call<{ blocked: Blocked[] }>(`/blocked/${part(account)}`, { method: blocked ? 'PUT' : 'DELETE' })).blocked
  deleteChat = (chat: string) => this.#call<void>(`/chats/${part(chat)}`, { method: 'DELETE', timeoutMs: SLOW_TIMEOUT_MS })
  invite = (chat: string, options: { history?: boolean } = {}) =>
    this.#post<Invite>(`/chats/${part(chat)}/invites`, options)
  /** Returns an open link again, with today's members. */
  inviteAgain = (chat: string, link: string) => this.#call<Invite>(`/chats/${part(chat)}/invites`, { method: 'PUT', body: { link } })
  mailbox = (chat: string) => this.#call<Mailbox>(`/chats/${part(chat)}/mailbox`)
  /** Without relays, the node chooses them. It tests each one first. */
  setMailbox = (chat: string, relays?: string[]) => this.#call<Mailbox>(`/chats/${part(chat)}/mailbox`, { method: 'PUT', body: { relays }, timeoutMs: SLOW_TIMEOUT_MS })
  answerServer = (chat: string, keeper: string, answer: ServerAnswer) => this.#call<Mailbox>(`/chats/${part(chat)}/server`, { method: 'PUT', body: { keeper, answer }, timeoutMs: SLOW_TIMEOUT_MS })
  deleteMailbox = (chat: string) => this.#call<void>(`/chats/${part(chat)}/mailbox`, { method: 'DELETE' })
  inviteKeeper = (chat: string) => this.#post<Invite>(`/chats/${part(chat)}/invites`, { keeper: true })
  join = (target: JoinTarget) => this.#post<{ join: string }>('/joins', target)
  watch = (chat: string) => this.#post<void>(`/chats/${part(chat)}/watch`)
  typing = (chat: string) => this.#post<void>(`/chats/${part(chat)}/typing`)
  read = (chat: string, position: number) => this.#post<void>(`/chats/${part(chat)}/read`, { position })
  readThrough = (chat: string, message: string) => this.#post<void>(`/chats/${part(chat)}/read`, { position: 0, message })
  setDesk = (chat: string, change: DeskChange) => this.#call<Desk>(`/chats/${part(chat)}/desk`, { method: 'PATCH', body: change })
  /** What kind of link a pasted text holds, if any. */
  pasted = async (text: string) => (await this.#post<{ kind?: 'invite' | 'device' | 'address' }>('/pasted', { text })).kind
  /** A text as a QR code, in SVG. */
  qr = async (text: string) => (await this.#post<{ qr_svg: string }>('/qr', { text })).qr_svg

  /** Returns the joins that have not ended, and the failed ones through a mailbox that the user has not dismissed. */
  joins = async () => {
    const { joins, failed = [] } = await this.#call<{ joins: Join[]; failed?: Join[] }>('/joins')
    return [...joins, ...failed.filter((join) => join.mailbox === true)]
  }
  cancelJoin = (join: string) => this.#call<void>(`/joins/${part(join)}`, { method: 'DELETE' })
  joinState = (join: string) => this.#call<Join>(`/joins/${part(join)}`)

  handover = (chat: string, device?: string) =>
    this.#post<void>(`/chats/${part(chat)}/handover`, device === undefined ? {} : { device })

  /** Continues the chat without these devices. */
  continueWithout = (chat: string, without: string[]) =>
    this.#post<{ chat: string }>(`/chats/${part(chat)}/continue`, { without })

  /** Takes this device to the members who go on in another copy of the chat. */
  joinThem = (chat: string) => this.#post<void>(`/chats/${part(chat)}/join-them`)

  answerKnock = (chat: string, device: string, admit: boolean) =>
    this.#post<void>(`/chats/${part(chat)}/knocks/${part(device)}`, { admit })

  /** The node stores one message for each key, so sending again is safe. */
  send = (chat: string, key: string, text: string, replyTo?: string, more: { files?: readonly string[]; forwarded?: boolean; link_preview?: LinkPreview } = {}) =>
    this.#post<Message>(`/chats/${part(chat)}/messages`, { text, reply_to: replyTo, ...more }, { 'Idempotency-Key': key })

  storage = () => this.#call<Storage>('/storage')
  setStorage = (limit: number) => this.#call<Storage>('/storage', { method: 'PATCH', body: { limit } })

  /** Stores a file on the node, for a message that `send` sends. */
  upload = (file: Prepared, onProgress: OnProgress, signal: AbortSignal) => upload(this.#transport, file, onProgress, signal)

  /** A page of a chat's gallery. `before` is the `next` of the page before. */
  gallery = (chat: string, kind: GalleryKind, before?: number) =>
    this.#call<GalleryPage>(`/chats/${part(chat)}/gallery?imported=true&kind=${kind}${before === undefined ? '' : `&before=${before}`}`)

  /** Reads a file. The node fetches it from other members if necessary. */
  readFile = (chat: string, file: ChatFile, onProgress: OnProgress, signal: AbortSignal) =>
    download(this.#transport, `/chats/${part(chat)}/${file.path ?? `files/${file.id}`}`, file.size, onProgress, signal)

  message = (chat: string, message: string) => this.#call<Message>(messagePath(chat, message))

  /** Returns the thread that a message is in, with its last replies, or those before a position. */
  thread = (chat: string, message: string, before?: number) =>
    this.#call<ThreadPage>(`${messagePath(chat, message)}/thread?limit=500${before === undefined ? '' : `&before=${before}`}`)

  edit = (chat: string, message: string, text: string) =>
    this.#call<void>(messagePath(chat, message), { method: 'PATCH', body: { text } })

  deleteMessage = (chat: string, message: string) => this.#call<void>(messagePath(chat, message), { method: 'DELETE' })

  deleteHere = (chat: string, message: string) => this.#call<void>(`${messagePath(chat, message)}/here`, { method: 'DELETE' })

  clearHistory = (chat: string) => this.#call<void>(`/chats/${part(chat)}/history`, { method: 'DELETE', timeoutMs: SLOW_TIMEOUT_MS })

  receipts = (chat: string, message: string) => this.#call<{ receipts: Receipt[] }>(`${messagePath(chat, message)}/receipts`)
  trace = (chat: string, message: string, wake: boolean) => this.#call<Trace>(`${messagePath(chat, message)}/trace?wake=${wake}`)
  star = (chat: string, message: string, on: boolean) => this.#call<void>(`${messagePath(chat, message)}/star`, { method: on ? 'PUT' : 'DELETE' })
  stars = (chat?: string) => this.#call<Found<Hit>>(chat === undefined ? '/stars' : `/stars?chat=${part(chat)}`)
  pin = (chat: string, message: string, on: boolean) => this.#call<void>(`${messagePath(chat, message)}/pin`, { method: on ? 'PUT' : 'DELETE' })
  react = (chat: string, message: string, emoji: string, on: boolean) =>
    this.#call<void>(`${messagePath(chat, message)}/reactions/${part(emoji)}`, { method: on ? 'PUT' : 'DELETE' })

  /** The node stores one poll for each key, so sending again is safe. */
  sendPoll = (chat: string, key: string, poll: NewPoll) => this.#post<Message>(`/chats/${part(chat)}/polls`, poll, { 'Idempotency-Key': key }).then(sent)

  choose = (chat: string, message: string, option: number, back: boolean) =>
    this.#post<void>(`${messagePath(chat, message, 'polls')}/choices`, { option, back })

  closePoll = (chat: string, message: string) => this.#post<void>(`${messagePath(chat, message, 'polls')}/close`)

  /** Returns where the node serves a mini app. The app may have to come from another member first. */
  startApp = (chat: string, message: string) => this.#slow<AppRun>('POST', `${messagePath(chat, message, 'apps')}/runs`)
  appDatabases = async (chat: string, message: string) => (await this.#call<{ snapshot: string }>(`${messagePath(chat, message, 'apps')}/databases`)).snapshot
  keepAppDatabases = (chat: string, message: string, snapshot: string) => this.#slow<void>('PUT', `${messagePath(chat, message, 'apps')}/databases`, { snapshot })
  listenRealtime = (chat: string, message: string, from: number, signal: AbortSignal) =>
    this.#call<{ packets: string[]; next: number }>(`${messagePath(chat, message, 'apps')}/realtime?from=${from}`, { signal })
  sendRealtime = (chat: string, message: string, packets: string[]) => this.#post<void>(`${messagePath(chat, message, 'apps')}/realtime`, { packets })
  storeForApp = (chat: string, message: string, items: Record<string, string>) => this.#call<void>(`${messagePath(chat, message, 'apps')}/storage`, { method: 'PUT', body: { items } })
  appUpdates = (chat: string, message: string, after: number) => this.#call<AppUpdates>(`${messagePath(chat, message, 'apps')}/updates?after=${after}`)
  updateApp = (chat: string, message: string, update: NewUpdate) => this.#post<void>(`${messagePath(chat, message, 'apps')}/updates`, update)

  picture = (hash: string) => download(this.#transport, `/pictures/${part(hash)}`, 0, () => undefined, AbortSignal.timeout(SLOW_TIMEOUT_MS))
  /** Sets the picture of a chat, or without one the user's. null removes it. */
  setPicture = (picture: Blob | null, chat?: string) =>
    this.#call<void>(chat === undefined ? '/picture' : `/chats/${part(chat)}/picture`, { method: picture === null ? 'DELETE' : 'PUT', body: picture ?? undefined, timeoutMs: SLOW_TIMEOUT_MS })

  changeChat = (chat: string, change: ChatChange) =>
    this.#call<void>(`/chats/${part(chat)}`, { method: 'PATCH', body: change })

  browsers = async () => (await this.#call<{ browsers: Browser[] }>('/browsers')).browsers
  signOut = (browser: string) => this.#call<void>(`/browsers/${part(browser)}`, { method: 'DELETE' })
  pairing = () => this.#call<Pairing>('/pairing')
  beginPairing = () => this.#post<PairingCode>('/pairing')
  push = () => this.#call<Push>('/push')
  subscribe = (browser: string, body: NewSubscription) => this.#call<Push>(`/push/${part(browser)}`, { method: 'PUT', body })
  unsubscribe = (browser: string) => this.#call<void>(`/push/${part(browser)}`, { method: 'DELETE' })
  wake = () => this.#call<Wake>('/wake')
  subscribeToWake = (endpoint: string) => this.#call<Wake>('/wake', { method: 'PUT', body: { endpoint } })
  unsubscribeFromWake = () => this.#call<void>('/wake', { method: 'DELETE' })
  setRole = (chat: string, account: string, role: 'admin' | 'member') =>
    this.#call<void>(`/chats/${part(chat)}/members/${part(account)}/role`, { method: 'PUT', body: { role } })

  changes = (chat: string) => this.#call<{ changes: Change[] }>(`/chats/${part(chat)}/changes`)
  invites = (chat: string) => this.#call<{ invites: OpenInvite[] }>(`/chats/${part(chat)}/invites`)
  cancelInvite = (chat: string, id: string) => this.#call<void>(`/chats/${part(chat)}/invites/${part(id)}`, { method: 'DELETE' })

  removeMember = (chat: string, device: string) =>
    this.#call<void>(`/chats/${part(chat)}/members/${part(device)}`, { method: 'DELETE' })

  messages = async (chat: string, range: PageRange): Promise<MessagePage> => {
    const query = new URLSearchParams({ limit: String(range.limit) })
    if (range.since !== undefined) query.set('since', range.since.toISOString())
    if (range.after !== undefined) query.set('after', String(range.after))
    if (range.before !== undefined) query.set('before', String(range.before))
    const page = await this.#call<MessagePage>(`/chats/${part(chat)}/messages?${query}`)
    return { ...page, messages: page.messages ?? [] }
  }

  /** Returns the whole chat as a page that proves itself. */
  exportChat = (chat: string, onBytes: (total: number) => void, signal: AbortSignal) => fetchExport(this.#transport, chat, onBytes, signal)

  search = (query: SearchQuery) => {
    const given = Object.entries(query).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]]))
    return this.#call<Found<Hit>>(`/search?imported=true&${new URLSearchParams(given)}`, { timeoutMs: SLOW_TIMEOUT_MS })
  }

  /** Subscribes to live events. They start after `from`, or now. */
  live(from: { run: string; seq: number } | null, listener: LiveListener<LiveEvent>): () => void {
    const query = new URLSearchParams({ ...(from !== null && { since: String(from.seq), run: from.run }), brief: 'true' }).toString()
    const expand = eventExpander()
    return this.#transport.live(query, { opened: () => listener.opened(), event: (event) => listener.event(expand(event)), closed: () => listener.closed() })
  }
}
