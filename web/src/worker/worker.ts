/**
 * The page's service worker. It shows pushes, and a plain screen when the node cannot be reached. It has no cache, so it can
 * neither keep a message nor serve an old page. It takes no messages from pages or frames.
 */
import { renew } from './renewal'
import { unreachableScreen } from './unreachable'
import { say } from './words'

declare const self: ServiceWorkerGlobalScope

/** A page that has not begun to arrive by then is given up. */
const PAGE_MS = 15_000
/** What a proxy answers when the node behind it is off. */
const NO_NODE = new Set([502, 503, 504])

/** What the node pushes: `notification` in internal/notify/push. */
interface Pushed {
  chat?: string
  title?: string
  body?: string
  lang?: string
  silent?: boolean
}

function read(data: PushMessageData | null): Pushed {
  try {
    return (data?.json() as Pushed | null) ?? {}
  } catch {
    return {}
  }
}

/** Shows something for every push, even one that cannot be read: Safari ends a subscription whose pushes show nothing. */
async function show({ chat, title, body, lang, silent }: Pushed): Promise<void> {
  const options = { body: body ?? say('You have new messages.'), tag: chat ?? 'demes', renotify: true, silent, lang, icon: '/icon-192.png', data: chat }
  await self.registration.showNotification(title || 'DeMes', { ...options, dir: lang === 'fa' ? 'rtl' : 'auto' })
}

/** Shows a chat in the page that is open, or else in a new one. */
async function open(chat: string | undefined): Promise<void> {
  const windows = await self.clients.matchAll({ type: 'window', includeUncontrolled: true })
  const page = windows.find(({ frameType, url }) => frameType !== 'nested' && new URL(url).pathname === '/')
  // oxlint-disable-next-line unicorn/require-post-message-target-origin
  page?.postMessage({ chat })
  const focused = await page?.focus().catch(() => undefined)
  if (focused === undefined) await self.clients.openWindow(chat === undefined ? '/' : `/#chat=${encodeURIComponent(chat)}`)
}

/** Whether another program has the port by now. Its pages should not depend on this worker. */
const isStranger = (page: Response) =>
  location.hostname === 'localhost' && page.ok && page.headers.get('Content-Security-Policy')?.includes('demes-worker') !== true

async function load(request: Request): Promise<Response> {
  const late = new Promise<undefined>((resolve) => void setTimeout(resolve, PAGE_MS))
  const page = await Promise.race([fetch(request).catch(() => undefined), late])
  if (page === undefined || NO_NODE.has(page.status)) return unreachableScreen()
  if (isStranger(page)) void self.registration.unregister()
  return page
}

self.addEventListener('install', () => void self.skipWaiting())

self.addEventListener('fetch', (event) => {
  const { destination, url } = event.request
  if (destination === 'document' && new URL(url).pathname === '/') event.respondWith(load(event.request))
})

self.addEventListener('push', (event) => event.waitUntil(show(read(event.data))))

self.addEventListener('notificationclick', (event) => {
  event.notification.close()
  event.waitUntil(open(event.notification.data as string | undefined ?? undefined))
})

// If this fails, the page does it when it is opened.
self.addEventListener('pushsubscriptionchange', (event) => event.waitUntil(renew(self.registration.pushManager).catch(() => undefined)))
