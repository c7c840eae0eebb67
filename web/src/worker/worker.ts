/**
 * The page's service worker. It shows pushes, and a plain screen when the node cannot be reached. It has no cache, so it can
 * neither keep a message nor serve an old page. It takes no messages from pages or frames.
 */
import { chatOf } from '../notifications/showNotification'
import { openPage, showPush } from './notifications'
import type { Pushed } from './pushed'
import { renew } from './renewal'
import { unreachableScreen } from './unreachable'

declare const self: ServiceWorkerGlobalScope

/** A page that has not begun to arrive by then is given up. */
const PAGE_MS = 15_000
/** What a proxy answers when the node behind it is off. */
const NO_NODE = new Set([502, 503, 504])

function read(data: PushMessageData | null): Pushed {
  try {
    return (data?.json() as Pushed | null) ?? {}
  } catch {
    return {}
  }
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

self.addEventListener('push', (event) => event.waitUntil(showPush(read(event.data))))

self.addEventListener('notificationclick', (event) => {
  event.notification.close()
  event.waitUntil(openPage(chatOf(event.notification)))
})

// If this fails, the page does it when it is opened.
self.addEventListener('pushsubscriptionchange', (event) => event.waitUntil(renew(self.registration.pushManager).catch(() => undefined)))
