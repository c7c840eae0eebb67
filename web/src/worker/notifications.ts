/** Shows a push as a notification, and opens the page when that is clicked. */
import { addressOf, setBadge, showNotification } from '../notifications/showNotification'
import type { Pushed } from './pushed'
import { directionOf, say } from './words'

declare const self: ServiceWorkerGlobalScope

/** Returns what to show for a push that a newer one has overtaken: that one's notification again, if it still shows. */
async function keepNewer(pushed: Pushed): Promise<Pushed> {
  const shown = await self.registration.getNotifications({ tag: pushed.chat }).catch(() => [])
  const newer = shown.findLast(({ tag }) => tag === pushed.chat)
  return { ...pushed, silent: true, ...(newer !== undefined && { title: newer.title, body: newer.body }) }
}

/** Shows something for every push, even one that cannot be read: Safari ends a subscription whose pushes show nothing. */
export async function showPush(pushed: Pushed): Promise<void> {
  const { chat, title, body, lang, silent, badge, sentAt, read = [] } = pushed.isOvertaken === true ? await keepNewer(pushed) : pushed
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
  if (focused === undefined) await self.clients.openWindow(addressOf(chat))
}
