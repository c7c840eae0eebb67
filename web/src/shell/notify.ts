/** Browser notifications. The node decides which messages are worth one. */
import type { LiveEvent } from '../api/types'
import type { State } from '../state/state'
import { harmlessName, harmlessText } from '../text/harmless'
import { plainText } from '../text/plain'
import { t } from '../words/words'

/** Systems cut longer texts anyway. */
const TEXT_LIMIT = 200

export interface ChatNotification {
  chat: string
  title: string
  body: string
}

/** Returns the notification that a live event contains, if any. */
export function notificationIn(state: State, event: LiveEvent): ChatNotification | null {
  if (event.type !== 'notify' || event.detail === undefined) return null
  const { title, from, text, message, change, disappears } = event.detail
  if (change !== undefined) return { chat: event.chat, title: harmlessName(title), body: t('{who} joined', { who: harmlessName(from) }) }
  const last = state.rooms[event.chat]?.last // usually the same message, with its formatting parsed
  const words = last?.id === message && last.app === undefined ? plainText(last) : harmlessText(text) // an app has its own words
  const shown = disappears === true ? t('Disappearing message') : words.slice(0, TEXT_LIMIT) // the system keeps notifications
  return { chat: event.chat, title: harmlessName(title), body: `${harmlessName(from)}: ${shown}` }
}

export const canNotify = () => 'Notification' in globalThis

/** Shows a notification. It replaces an earlier one of the same chat. */
export function show(news: ChatNotification, open: () => void): void {
  if (!canNotify() || Notification.permission !== 'granted') return
  try {
    const notice = new Notification(news.title, { body: news.body, tag: news.chat, icon: '/icon.svg' })
    notice.addEventListener('click', () => {
      window.focus()
      open()
      notice.close()
    })
  } catch {
    return // some browsers only allow this in a service worker
  }
}
