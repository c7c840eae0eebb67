/** Shows a push as a notification, and opens the page when that is clicked. */
import type { Pushed } from './pushed'
import { directionOf, say } from './words'

declare const self: ServiceWorkerGlobalScope

/** Shows something for every push, even one that cannot be read: Safari ends a subscription whose pushes show nothing. */
export async function showPush({ chat, title, body, lang, silent, tag }: Pushed): Promise<void> {
  const options = { body: body ?? say('You have new messages.'), tag: tag ?? chat ?? 'demes', renotify: true, silent, lang, icon: '/icon-192.png', data: chat }
  await self.registration.showNotification(title || 'DeMes', { ...options, dir: directionOf(lang) === 'rtl' ? 'rtl' : 'auto' })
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
