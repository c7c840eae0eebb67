/** This browser's Web Push subscription, through which servers and installed members wake it. The node gives it to them. */
import type { Api } from '../api/client'
import { ApiError } from '../api/request'
import type { Wake } from '../api/types'
import { canPush } from '../installed/push'
import { canHaveWorker, followClicks } from '../installed/registration'
import { subscribeWith } from '../installed/subscription'
import { closeByTag } from '../notifications/notify'
import type { Session } from '../state/session'
import type { State } from '../state/state'
import { shared } from '../ui/shared'
import { t } from '../words/words'

/** The service worker may still be caching the site, and a browser that cannot reach its push service may never respond. */
const SUBSCRIBE_TIMEOUT_MS = 60_000

/** Counts how often the user has turned the subscription on or off. Several parts of the page show its state. */
export const wakeChanges = shared(0)

const refusal = (title: string, detail: string) => new ApiError({ code: 'push', title, detail })

const toBase64 = (base64url: string) => btoa(atob(base64url.replaceAll('-', '+').replaceAll('_', '/')))

/** Subscribes with the node's current key, and hands the endpoint to the node. */
async function subscribe(api: Api, { key }: Wake): Promise<void> {
  const timeout = new Promise<never>((_, reject) => void setTimeout(reject, SUBSCRIBE_TIMEOUT_MS))
  const subscribed = navigator.serviceWorker.ready.then(({ pushManager }) => subscribeWith(pushManager, key))
  const { endpoint, keys } = await Promise.race([subscribed, timeout]).catch(() => {
    throw refusal(t('This browser can’t reach its push service'), t('Check your connection. Private windows and some browsers have push turned off.'))
  })
  await api.subscribeToWake(endpoint, toBase64(keys.p256dh), toBase64(keys.auth))
}

/** Call it straight from a click: Safari asks for the permission only then. */
export async function turnWakeOn(api: Api): Promise<void> {
  const permission = await Notification.requestPermission()
  if (permission !== 'granted') throw refusal(t('Notifications aren’t allowed'), t('Allow them for DeMes in the settings of your browser or phone.'))
  await subscribe(api, await api.wake())
  wakeChanges.set(wakeChanges.get() + 1)
}

/** Also ends the subscription at the push service, because members keep its endpoint until they hear of this. */
export async function turnWakeOff(api: Api): Promise<void> {
  await api.unsubscribeFromWake()
  wakeChanges.set(wakeChanges.get() + 1)
  const registration = await navigator.serviceWorker.getRegistration()
  const subscription = await registration?.pushManager.getSubscription()
  await subscription?.unsubscribe()
}

/** Renews the subscription if it is on. The node changes its key when a member leaves, and a browser may change the endpoint. */
export async function renewWake(api: Api): Promise<void> {
  if (!canPush() || Notification.permission !== 'granted') return
  const wake = await api.wake()
  if (wake.on) await subscribe(api, wake)
}

/** Changes whenever the node may have replaced its key. */
const occasionIn = ({ rooms }: State) => Object.values(rooms).map(({ chat }) => `${chat.woken} ${chat.members.map(({ device }) => device).join()}`).join()

/** The tags of the pushes' notifications: of a message, a call, and a step of a join or removal. */
const PUSH_TAGS = ['demes', 'demes-call', 'demes-step']

/** Renews the subscription when the node needs that, and whenever the page comes into view. Then it also closes the last push. */
export function keepWakeCurrent({ api, store }: Session): void {
  if (!canHaveWorker()) return
  followClicks(store)
  const wantedChat = new URLSearchParams(location.hash.slice(1)).get('chat') // a click has opened this page
  if (wantedChat !== null) store.dispatch({ type: 'lasting', change: { wantedChat } })
  let last: Promise<void> = Promise.resolve()
  const renew = () => {
    last = last.then(() => renewWake(api)).catch(() => undefined) // it is retried at the next occasion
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
    for (const tag of PUSH_TAGS) closeByTag(tag).catch(() => undefined) // the user can dismiss it
  }
  document.addEventListener('visibilitychange', onVisible)
  onVisible()
}
