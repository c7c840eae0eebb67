/** Words a push to the browser app as its chat's notification (spec/server.md#notifications). It runs in the service worker. */
import { describeQuote, type Translate } from '../notifications/quote'
import type { Pushed } from '../worker/pushed'
import { translator } from '../worker/words'
import { changeKeys, type Directory, readDirectory, writePushed } from './database'
import { openExcerpt, type Excerpt } from './excerpt'

/** A call rings for 45 s. The rest allows for a clock that is off. */
const RINGS_MS = 90_000
const MAX_COUNT = 1000
/** A push that is dated further ahead is from a wrong clock, and overtakes no other. */
const MAX_SKEW_MS = 3_600_000

export type PushData = { json(): unknown } | null

/** The count of a chat in which other devices have read, muted or deleted messages. */
interface Correction {
  /** The beginning of its id. */
  chat: string
  count: number
  isRead: boolean
}

/** `Notification` in internal/chat/push. Whoever has the subscription can write it, so only an excerpt is trusted. */
interface Push {
  chat?: string
  from?: string
  count: number
  seq?: number
  excerpt?: string
  step?: string
  callBegan?: number
  callEnd?: string
  atMs?: number
  corrections: Correction[]
}

const textOf = (value: unknown) => (typeof value === 'string' ? value : undefined)
const idOf = (value: unknown) => (typeof value === 'string' && /^[a-z2-7]{52}$/u.test(value) ? value : undefined)
const numberOf = (value: unknown) => (typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : undefined)

const countOf = (value: unknown) => Math.min(numberOf(value) ?? 0, MAX_COUNT)

function correctionsOf(value: unknown): Correction[] {
  const all = Array.isArray(value) ? (value as (Record<string, unknown> | null)[]) : []
  return all.map((one) => ({ chat: textOf(one?.['chat']) ?? '', count: countOf(one?.['count']), isRead: one?.['read'] === true })).filter(({ chat }) => chat !== '')
}

function parse(data: PushData): Push {
  try {
    const body = data?.json() as Record<string, unknown>
    return {
      chat: idOf(body['chat']), from: idOf(body['from']), count: countOf(body['count']), seq: numberOf(body['seq']),
      excerpt: textOf(body['preview']), step: textOf(body['step']), callBegan: numberOf(body['call_began_ms']), callEnd: textOf(body['call_end']),
      corrections: correctionsOf(body['corrections']), atMs: numberOf(body['at_ms']),
    }
  } catch {
    return { count: 0, corrections: [] }
  }
}

/** Returns undefined for a message. A newer server may name other steps. */
function describeStep(step: string | undefined, t: Translate): string | undefined {
  if (step === 'join') return t('Somebody wants to join. Open DeMes to let them in.')
  if (step === 'awaited') return t('A change of the members is waiting for you. Open DeMes to complete it.')
  if (step === 'invited') return t('A new chat is waiting for you.')
  if (step === 'admitted') return t('You’re in. Open DeMes to see the chat.')
  if (step === 'answered') return t('Your request to join has an answer. Open DeMes to see it.')
  return step === 'test' ? t('Notifications work on this device.') : undefined
}

/** `who` is missing if it is unknown or hidden. `isTitle` says that the notification's title has it. */
interface Sender {
  who?: string
  isTitle: boolean
}

const withSender = ({ who, isTitle }: Sender, text: string, t: Translate) => (who === undefined || isTitle ? text : t('{name}: {text}', { name: who, text }))

function describeCall({ callBegan = 0, callEnd }: Push, sender: Sender, now: number, t: Translate): string {
  if (callEnd === 'elsewhere') return t('Answered or declined on another device')
  if (callEnd !== undefined || now - callBegan >= RINGS_MS) return withSender(sender, t('Missed call'), t)
  return sender.who === undefined ? t('Incoming call') : t('{name} is calling', { name: sender.who })
}

function describeMessages(n: number, sender: Sender, excerpt: Excerpt | undefined, t: Translate): string {
  const text = excerpt === undefined ? undefined : describeQuote(excerpt, t)
  if (n <= 1) return withSender(sender, text ?? t('New message'), t)
  if (sender.who === undefined || (sender.isTitle && text === undefined)) return t('{n} new messages', { n })
  return t('{n} new messages, the last one from {last}', { n, last: text === undefined ? sender.who : t('{name}: {text}', { name: sender.who, text }) })
}

/** A chat that this browser has yet to enter has no names, but another chat may have its sender. */
function nameOf({ chat = '', from = '' }: Push, { chats }: Directory): string | undefined {
  const known = chats.get(chat)
  return known === undefined ? [...chats.values()].map(({ names }) => names[from]).find(Boolean) : known.names[from]
}

/** Records a push for a known chat, in the directory too. Returns the excerpt if there is one to show. */
async function record({ chat, from, seq, excerpt, count, atMs }: Push, directory: Directory, now: number): Promise<Excerpt | undefined> {
  if (chat === undefined || !directory.chats.has(chat)) return undefined
  const isSealed = from !== undefined && seq !== undefined && excerpt !== undefined
  const opened = isSealed ? await openExcerpt({ chat, from, seq, excerpt }, directory, now) : undefined
  const before = directory.pushed.get(chat) ?? { count: 0, shown: {} }
  const after = { ...before, atMs, count: count || before.count, shown: { ...before.shown, ...(isSealed && opened !== undefined && { [from]: seq }) } }
  directory.pushed.set(chat, after)
  return writePushed(chat, after).then(() => opened, () => undefined) // otherwise it could be shown again
}

/** Applies corrections, in the directory too. Returns the chats that have no unread message left. */
async function correct(corrections: Correction[], directory: Directory): Promise<string[]> {
  const corrected = [...directory.chats.keys()].flatMap((id) => corrections.filter(({ chat }) => id.startsWith(chat)).map(({ count, isRead }) => ({ chat: id, count, isRead })))
  await Promise.all(corrected.map(({ chat, count, isRead }) => {
    const after = { shown: {}, ...directory.pushed.get(chat), count, isRead }
    directory.pushed.set(chat, after)
    return writePushed(chat, after).catch(() => undefined) // the next push has it again
  }))
  return corrected.map(({ chat }) => chat).filter((chat) => unreadIn(chat, directory) === 0)
}

/** How many of the messages that the page has seen are unread. */
const heldUnreadIn = (chat: string, { chats, pushed }: Directory) => (pushed.get(chat)?.isRead === true ? 0 : chats.get(chat)?.unread ?? 0)

const unreadIn = (chat: string, directory: Directory) => heldUnreadIn(chat, directory) + (directory.pushed.get(chat)?.count ?? 0)

const emptyDirectory = (): Directory => ({ keys: [], chats: new Map(), pushed: new Map() })

async function loadDirectory(now: number): Promise<Directory> {
  try {
    const directory = await readDirectory()
    const hasEnded = directory.keys.some(({ endsAt }) => endsAt <= now)
    return hasEnded ? { ...directory, keys: await changeKeys(now) } : directory
  } catch {
    return emptyDirectory()
  }
}

function isOvertaken({ chat = '', atMs }: Push, { pushed }: Directory, now: number): boolean {
  const newest = pushed.get(chat)?.atMs ?? 0
  return atMs !== undefined && atMs < newest && newest < now + MAX_SKEW_MS
}

/** Returns the notification for a push. It never fails: Safari ends a subscription whose pushes show nothing. */
export async function notificationOf(data: PushData, now = Date.now()): Promise<Pushed> {
  const push = parse(data)
  const directory = await loadDirectory(now)
  if (isOvertaken(push, directory, now)) return { ...describe(push, directory, now), isOvertaken: true }
  const read = await correct(push.corrections, directory)
  const excerpt = await record(push, directory, now)
  return { ...describe(push, directory, now, excerpt), read: read.filter((chat) => chat !== push.chat) }
}

/** Returns a notification from the push alone, without names and without a number for the icon. */
export const plainNotificationOf = (data: PushData): Pushed => ({ ...describe(parse(data), emptyDirectory(), Date.now()), badge: undefined })

function describe(push: Push, directory: Directory, now: number, excerpt?: Excerpt): Pushed {
  const { lang, t } = translator(directory.settings?.language)
  const entry = directory.chats.get(push.chat ?? '')
  const sender = { who: nameOf(push, directory), isTitle: entry?.isPair ?? true }
  const call = push.callBegan === undefined ? undefined : describeCall(push, sender, now, t)
  const body = describeStep(push.step, t) ?? call ?? describeMessages(heldUnreadIn(push.chat ?? '', directory) + Math.max(push.count, 1), sender, excerpt, t)
  const counts = [...directory.chats.keys()].map((id) => unreadIn(id, directory))
  const isNewChat = entry === undefined && push.chat !== undefined
  return {
    chat: push.chat, title: entry === undefined ? sender.who : entry.title, body, lang, sentAt: excerpt?.sentAt,
    silent: directory.settings?.sound === false || push.callEnd === 'elsewhere',
    badge: counts.reduce((sum, n) => sum + n, isNewChat ? 1 : 0),
  }
}
