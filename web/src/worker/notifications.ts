/** Shows a push as a notification, and opens the page when that is clicked. */
import { setBadge, showNotification } from '../notifications/showNotification'
import type { Pushed } from './pushed'
import { directionOf, say } from './words'

declare const self: ServiceWorkerGlobalScope

/** Shows something for every push, even one that cannot be read: Safari ends a subscription whose pushes show nothing. */
export async function showPush({ chat, title, body, lang, silent, badge, sentAt, read = [] }: Pushed): Promise<void> {
  const options = { body: body ?? say('You have new messages.'), tag: chat ?? 'demes', renotify: silent !== true, silent, lang, timestamp: sentAt }
  await showNotification(self.registration, title || 'DeMes', { ...options, dir: directionOf(lang) === 'rtl' ? 'rtl' : 'auto' }, chat)
  if (badge !== undefined) await setBadge(badge)
  const shown = read.length === 0 ? [] : await self.registration.getNotifications().catch(() => [])
  for (const notification of shown.filter(({ tag }) => read.includes(tag))) notification.close()
}

/** Shows a chat in the page that is open, or else in a new one. */
export async function openPage(chat: string | undefined): Promise<void> {
  const windows = await self.clients.matchAll({ type: 'window', includeUncontrolled: true })
  const page = windows.find(({ frameType, url }) => frameType !== 'nested' && new URL(url).pathname === '/')
  // oxlint-disable-next-line unicorn/require-post-message-target-origin
  page?.postMessage({ chat })
  const focused = await page?.focus().catch(() => undefined)
  if (focused === undefined) await self.clients.openWindow(chat === undefined ? '/' : `/#chat=${encodeURIComponent(chat)}`)
}
