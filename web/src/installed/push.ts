/** Turns Web Push on and off for this browser. The node knows whether it is on. */
import type { Api } from '../api/client'
import { ApiError } from '../api/request'
import type { Push, PushSubscription } from '../api/types'
import { closeByTag } from '../notifications/notify'
import { keptKey } from '../state/browserKey'
import { isRemote } from '../state/desktop'
import { currentLanguage, t } from '../words/words'
import { canHaveWorker, registerWorker } from './registration'
import { isTurnedOn, subscribe } from './subscription'

/** A browser that cannot reach its push service may never answer. */
const SUBSCRIBE_MS = 30_000

let working = false

export const canPush = () => canHaveWorker() && 'PushManager' in globalThis && 'Notification' in globalThis

/** Whether pushes arrived when the page last looked. On another computer than the node’s, it shows no notifications of its own then. */
export const isPushWorking = () => working

/** Returns this browser's entry, or null if it gets no pushes. */
function own(browser: string, push: Push): PushSubscription | null {
  const entry = push.subscriptions.find((each) => each.browser === browser) ?? null
  working = entry !== null && entry.problem === undefined
  return entry
}

const refusal = (title: string, detail: string) => new ApiError({ code: 'push', title, detail })

async function tellNode(api: Api, browser: string, push: Push, renew: boolean): Promise<PushSubscription | null> {
  const late = new Promise<never>((_, reject) => void setTimeout(reject, SUBSCRIBE_MS))
  const asked = registerWorker().then(({ pushManager }) => subscribe(pushManager, browser, push))
  const subscription = await Promise.race([asked, late]).catch(() => {
    throw refusal(t('This browser can’t reach its push service'), t('Check your connection. Private windows and some browsers have push turned off.'))
  })
  return own(browser, await api.subscribe(browser, { ...subscription, language: currentLanguage(), local: !isRemote(), renew }))
}

/** Renews the subscription and its language, if push is on. Returns this browser's entry. */
export async function refreshPush(api: Api): Promise<PushSubscription | null> {
  const browser = canPush() && Notification.permission === 'granted' ? (await keptKey())?.id : undefined
  working &&= browser !== undefined
  if (browser === undefined) return null
  const push = await api.push()
  return isTurnedOn(browser, push) ? tellNode(api, browser, push, true) : own(browser, push)
}

/** Call it straight from a click: Safari asks for the permission only then. */
export async function turnPushOn(api: Api): Promise<PushSubscription | null> {
  if ((await Notification.requestPermission()) !== 'granted') {
    throw refusal(t('Notifications aren’t allowed'), t('Allow them for DeMes in the settings of your browser or phone.'))
  }
  const kept = await keptKey()
  if (kept === undefined) throw refusal(t('This browser doesn’t stay signed in'), t('Allow it to store data for this page.'))
  return tellNode(api, kept.id, await api.push(), false)
}

export async function turnPushOff(api: Api, browser: string): Promise<void> {
  await api.unsubscribe(browser)
  working = false
  const registration = await navigator.serviceWorker.getRegistration()
  await registration?.pushManager.getSubscription().then((old) => old?.unsubscribe()).catch(() => undefined) // the node has forgotten it
}

/** Takes away the notifications of a chat. The node cannot: a push that shows nothing is not allowed. */
export async function closePushes(chat: string): Promise<void> {
  if (working) await closeByTag(chat)
}
