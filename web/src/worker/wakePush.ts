/** Words the pushes that wake the browser app. Their body is `bodyOf` in internal/feature/wake, or empty. */
import type { Pushed } from './pushed'
import { say } from './words'

/** A call rings for 45 s. The rest allows for a clock that is off. */
const RINGS_MS = 90_000

function read(data: { json(): unknown } | null): { chat?: unknown; step?: unknown; call_began_ms?: unknown } {
  try {
    return data?.json() ?? {}
  } catch {
    return {}
  }
}

/** Words a step of a join or removal. A newer server may name others. */
function textOf(step: unknown): string | undefined {
  if (step === 'awaited') return say('Somebody is waiting for you to open DeMes.')
  if (step === 'admitted') return say('You’re in. Open DeMes to see the chat.')
  return step === 'answered' ? say('Your request to join has an answer. Open DeMes to see it.') : undefined
}

export function notificationOf(data: { json(): unknown } | null, now = Date.now()): Pushed {
  const { chat, step, call_began_ms: began } = read(data)
  const body = textOf(step)
  if (typeof chat === 'string' && body !== undefined) return { chat, tag: 'demes-step', body }
  if (typeof chat !== 'string' || typeof began !== 'number') return { body: say('New message') }
  return { chat, tag: 'demes-call', body: now - began < RINGS_MS ? say('Incoming call') : say('Missed call') }
}
