/** Tells the node of a new subscription, when the browser has ended the old one while the page is closed. */
import { expandRoute, type Input, type Method, type Result, type Route } from '../api/routes'
import { renewedSubscription } from '../installed/subscription'
import { keptKey, sign } from '../state/browserKey'

async function call<M extends Method, R extends Route<M>>(method: M, route: R, input: Input<M, R>, token?: string): Promise<Result<M, R>> {
  const path = expandRoute(route, input)
  const body = JSON.stringify(input.body)
  const headers = { 'Content-Type': 'application/json', ...(token !== undefined && { Authorization: `Bearer ${token}` }) }
  const answer = await fetch(`/api/v1${path}`, { method: method.toUpperCase(), headers, body, credentials: 'omit', cache: 'no-store' })
  if (!answer.ok) throw new Error(`${path} answers ${answer.status}`)
  return (await answer.json()) as Result<M, R>
}

/** Signs in as the page does. The token stays in memory. */
export async function renew(manager: PushManager): Promise<void> {
  const kept = await keptKey()
  if (kept === undefined) return
  const { question = '' } = await call('post', '/session', { body: { browser: kept.id } })
  const signature = await sign(kept, question)
  const { token } = await call('post', '/session', { body: { browser: kept.id, question, signature } })
  const subscription = await renewedSubscription(manager, kept.id, await call('get', '/push', {}, token))
  if (subscription !== null) await call('put', '/push/{id}', { path: { id: kept.id }, body: { ...subscription, renew: true } }, token)
}
