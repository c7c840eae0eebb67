/** Puts the node's notifications into words, and shows them in the browser. */
import { inApp } from '../android/port'
import type { LiveEvent } from '../api/types'
import { lengthText } from '../files/kinds'
import { chatTitle, everybody } from '../state/directory'
import { partnerOf } from '../state/partner'
import type { State } from '../state/state'
import { harmlessName } from '../text/harmless'
import { displayName, displayNames } from '../text/namesakes'
import { isWebapp } from '../webapp/site'
import { t, currentDirection, currentLanguage, inSentence } from '../words/words'
import { describeQuote, type Translate } from './quote'
import { showNotification } from './showNotification'

type Note = NonNullable<Extract<LiveEvent, { type: 'notify' }>['detail']>

export interface ChatNotification {
  chat: string
  title: string
  body: string
  /** It replaces the last one without asking for attention again. */
  corrects?: boolean
}

/** Returns what a message says, or else what it brings. */
function said(note: Note): string {
  if (note.hidden === true) return t('New message')
  if (note.disappears === true && note.kind !== 'call') return t('Disappearing message') // the system keeps notifications
  return describeQuote(note, t as Translate, lengthText)
}

function bodyOf(state: State, chat: string, note: Note): string {
  const { from, change, count: n } = note
  if (note.hidden === true && n > 1) return t('{n} new messages', { n })
  if (from === '') return said(note)
  const account = change?.member?.account ?? state.rooms[chat]?.chat.members.find(({ device }) => note.message.startsWith(device))?.account
  const who = displayName(displayNames([], everybody(state.rooms)), { account, name: from })
  if (change !== undefined) return t('{who} joined', { who })
  const room = state.rooms[chat]
  if (n <= 1 && room !== undefined && partnerOf(room.chat) !== undefined) return said(note) // the title has the name
  const last = `${inSentence(who)}: ${inSentence(said(note))}`
  return n > 1 ? t('{n} new messages, the last one from {last}', { n, last }) : last
}

/** Returns the notification that a live event contains, if any. */
export function notificationIn(state: State, event: LiveEvent): ChatNotification | null {
  if (event.type !== 'notify' || event.detail === undefined) return null
  const { chat, detail } = event
  const room = state.rooms[chat]
  const title = room === undefined ? harmlessName(detail.title) : chatTitle(state.rooms, room.chat)
  return { chat, title: detail.title === '' ? 'DeMes' : inSentence(title), body: bodyOf(state, chat, detail), corrects: detail.corrects }
}

export const canNotify = () => 'Notification' in globalThis && !inApp()

let works = true

/** Whether this page may show notifications. */
export const mayNotify = () => works && canNotify() && Notification.permission === 'granted'

const shown = new Map<string, { close(): void }>()

/** Shows a notification through the service worker, which handles a click on it. A phone allows no other way. */
async function showByWorker({ chat, title }: ChatNotification, options: NotificationOptions): Promise<void> {
  const registration = await navigator.serviceWorker.getRegistration()
  if (registration === undefined) throw new Error('there is no service worker')
  const showing = showNotification(registration, title, options, chat)
  shown.set(chat, { close: () => void showing.then(() => closeByTag(chat)).catch(() => undefined) })
  await showing
}

/** Closes the service worker's notifications with a tag. */
export async function closeByTag(tag: string): Promise<void> {
  const registration = await navigator.serviceWorker.getRegistration()
  for (const notice of (await registration?.getNotifications({ tag })) ?? []) notice.close()
}

function showByPage({ chat, title }: ChatNotification, options: NotificationOptions, open: () => void): void {
  const notice = new Notification(title, { ...options, icon: '/icon.svg' })
  shown.set(chat, notice)
  notice.addEventListener('click', () => {
    window.focus()
    open()
    notice.close()
  })
}

/** Shows a notification in place of the chat's last one. Unless it is silent, the system plays its own sound. */
export function show(news: ChatNotification, silent: boolean, open: () => void): void {
  const options = { body: news.body, dir: currentDirection(), lang: currentLanguage(), tag: news.chat, renotify: news.corrects !== true, silent }
  const byPage = async () => showByPage(news, options, open)
  const byWorker = () => showByWorker(news, options)
  const [first, second] = isWebapp() ? [byWorker, byPage] : [byPage, byWorker]
  first().catch(second).catch(() => (works = false))
}

/** Closes the notifications of the chats that pass a test. */
export function withdraw(isOver: (chat: string) => boolean): void {
  for (const [chat, notice] of shown) {
    if (!isOver(chat)) continue
    notice.close()
    shown.delete(chat)
  }
}
