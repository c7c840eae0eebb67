/** This browser's Web Push subscription, through which the servers of its chats wake it. The node gives it to them. */
import type { Api } from '../api/client'
import { ApiError } from '../api/request'
import type { Wake } from '../api/types'
import { closeReadNotifications, DirectoryWriter } from '../push/sync'
import { canPush } from '../installed/push'
import { canHaveWorker, followClicks } from '../installed/registration'
import { subscribeWith } from '../installed/subscription'
import { closeByTag } from '../notifications/notify'
import type { Session } from '../state/session'
import type { State } from '../state/state'
import { onLanguageChange, t } from '../words/words'
import { countWakeChange, newestAnswerAt, openTest, subscribeFailure, usesServer, wakeChanges } from './wakeState'

/** The service worker may still be caching the site, and a browser that cannot reach its push service may never respond. */
const SUBSCRIBE_TIMEOUT_MS = 60_000

/** The server's request to the push service times out after 30 s. */
const TEST_TIMEOUT_MS = 40_000

const refusal = (title: string, detail: string) => new ApiError({ code: 'push', title, detail })

const toBase64 = (base64url: string) => btoa(atob(base64url.replaceAll('-', '+').replaceAll('_', '/')))

/** Subscribes with the node's current key, and hands the endpoint to the node. An iPhone may refuse that unless it follows a tap. */
async function subscribe(api: Api, { key }: Wake, followsTap: boolean): Promise<void> {
  const timeout = new Promise<never>((_, reject) => void setTimeout(reject, SUBSCRIBE_TIMEOUT_MS))
  const subscribed = navigator.serviceWorker.ready.then(({ pushManager }) => subscribeWith(pushManager, key))
  const { endpoint, keys } = await Promise.race([subscribed, timeout]).catch((error: unknown) => {
    const needsTap = !followsTap && error instanceof DOMException && error.name === 'NotAllowedError'
    subscribeFailure.set(needsTap ? 'stopped' : 'unsubscribed')
    throw refusal(t('This browser can’t reach its push service'), t('Check your connection. Private windows and some browsers have push turned off.'))
  })
  await api.wake.subscribe(endpoint, toBase64(keys.p256dh), toBase64(keys.auth))
  subscribeFailure.set(null)
}

let endTest = (): void => undefined

/** Has each server send a push. The chats then report the answer. */
async function sendTest({ api, store }: Session): Promise<void> {
  if (!usesServer(store.get())) return void (await api.wake.test()) // the node waits for a chat that is still connecting
  const before = newestAnswerAt(store.get())
  endTest()
  const timer = setTimeout(() => openTest.set('unanswered'), TEST_TIMEOUT_MS)
  const stop = store.subscribe(() => [before, ''].includes(newestAnswerAt(store.get())) || endTest())
  endTest = () => {
    clearTimeout(timer)
    stop()
    openTest.set(null)
  }
  openTest.set('testing')
  await api.wake.test()
}

/** Subscribes, and sends a test. Call it straight from a click: Safari asks for the permission only then. */
export async function turnWakeOn(session: Session): Promise<void> {
  try {
    const permission = await Notification.requestPermission()
    if (permission !== 'granted') throw refusal(t('Notifications aren’t allowed'), t('Allow them for DeMes in the settings of your browser or phone.'))
    await subscribe(session.api, await session.api.wake.get(), true)
    await sendTest(session)
  } finally {
    countWakeChange()
  }
}

/** Also ends the subscription at the push service, because servers keep its endpoint until they hear of this. */
export async function turnWakeOff(api: Api): Promise<void> {
  await api.wake.unsubscribe()
  endTest()
  countWakeChange()
  const registration = await navigator.serviceWorker.getRegistration()
  const subscription = await registration?.pushManager.getSubscription()
  await subscription?.unsubscribe()
}

/** Renews the subscription if it is on. The node changes its key when a server is removed, and a browser may change the endpoint. */
export async function renewWake(api: Api): Promise<void> {
  if (!canPush() || Notification.permission !== 'granted') return
  const wake = await api.wake.get()
  if (wake.on) await subscribe(api, wake, false)
}

/** Changes whenever the node may have replaced its key. */
const occasionIn = ({ rooms }: State) => Object.values(rooms).map(({ chat }) => `${chat.woken} ${chat.members.map(({ device }) => device).join()}`).join()

/** The tag of the notifications that name no chat. */
const CHATLESS_TAG = 'demes'

const closeNotification = (tag: string) => void closeByTag(tag).catch(() => undefined) // the user can dismiss it

/** Keeps what the service worker needs for notifications current. Changes that come during a write share the next one. */
function keepDirectoryCurrent({ api, store }: Session): void {
  const writer = new DirectoryWriter(api)
  let last = Promise.resolve()
  let [isQueued, mustReload] = [false, true]
  const write = async () => {
    isQueued = false
    if (mustReload) await reload()
    await writer.write(store.get())
  }
  const reload = async () => {
    mustReload = false
    await writer.reload().catch((error: unknown) => {
      mustReload = true
      if (store.get().gate.kind === 'ready') throw error
    })
  }
  const queue = () => {
    if (!isQueued) last = last.then(write).catch(() => undefined) // the next change retries
    isQueued = true
  }
  const queueReload = () => {
    mustReload = true
    queue()
  }
  store.subscribe(queue)
  wakeChanges.subscribe(queueReload)
  onLanguageChange(queueReload)
}

/** Opens the chat of a tapped notification, if the address names one, and reports whether it does. */
export function openChatInAddress({ store }: Session): boolean {
  const wantedChat = new URLSearchParams(location.hash.slice(1)).get('chat')
  if (wantedChat !== null) store.dispatch({ type: 'lasting', change: { wantedChat } })
  return wantedChat !== null
}

/** Renews the subscription when the node needs that, and whenever the page comes into view. Keeps the notifications current. */
export function keepWakeCurrent(session: Session): void {
  const { api, store } = session
  if (!canHaveWorker()) return
  followClicks(store)
  keepDirectoryCurrent(session)
  closeReadNotifications(store, closeNotification)
  openChatInAddress(session)
  let last: Promise<void> = Promise.resolve()
  const renew = () => {
    last = last.then(() => renewWake(api)).catch(() => undefined).then(countWakeChange) // a failure is retried at the next occasion
  }
  let known = ''
  store.subscribe(() => {
    const occasion = occasionIn(store.get())
    if (occasion !== known) renew()
    known = occasion
  })
  const onVisible = () => {
    if (document.hidden) return
    renew()
    closeNotification(CHATLESS_TAG)
  }
  document.addEventListener('visibilitychange', onVisible)
  onVisible()
}
