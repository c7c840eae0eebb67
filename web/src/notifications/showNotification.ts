/** Shows notifications through a service worker, one for each tag, and sets the number on the app's icon. */
import { isIos, isWebKit } from '../installed/apple'

interface NotificationData {
  chat?: string
  id: number
}

/** The address at which the page shows a chat. */
export const addressOf = (chat: string | undefined) => (chat === undefined ? '/' : `/#chat=${encodeURIComponent(chat)}`)

/**
 * WebKit's tags replace nothing, so there this closes the older notifications with the same tag. Chromium must not be asked for
 * them: it forgets those that it has yet to display. An iPhone may send no `notificationclick`, but follows `navigate`.
 */
export async function showNotification(registration: ServiceWorkerRegistration, title: string, options: NotificationOptions, chat?: string): Promise<void> {
  const data: NotificationData = { chat, id: Math.random() }
  const leadsTo = isIos() ? { navigate: location.origin + addressOf(chat) } : {}
  await registration.showNotification(title, { ...options, ...leadsTo, icon: '/icon-192.png', data })
  if (!isWebKit()) return
  const all = await registration.getNotifications({ tag: options.tag }).catch(() => [])
  const older = all.filter((notification) => notification.tag === options.tag && (notification.data as Partial<NotificationData> | null)?.id !== data.id)
  if (older.length === all.length) return // a newer one has replaced this
  for (const notification of older) notification.close()
}

/** Returns the chat of a notification. */
export const chatOf = ({ data }: Notification) => (data as NotificationData | null)?.chat

/** Only an installed page has an icon. Zero removes the number. */
export async function setBadge(count: number): Promise<void> {
  if ('setAppBadge' in navigator) await navigator.setAppBadge(count).catch(() => undefined)
}
