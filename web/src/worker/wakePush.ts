/** Words the pushes that wake the browser app. Their body is `bodyOf` in internal/feature/wake, or empty. */
import type { Pushed } from './pushed'
import { say } from './words'

/** A call rings for 45 s. The rest allows for a clock that is off. */
const RINGS_MS = 90_000

function read(data: { json(): unknown } | null): { chat?: unknown; call_began_ms?: unknown } {
  try {
    return data?.json() ?? {}
  } catch {
    return {}
  }
}

export function notificationOf(data: { json(): unknown } | null, now = Date.now()): Pushed {
  const { chat, call_began_ms: began } = read(data)
  if (typeof chat !== 'string' || typeof began !== 'number') return { body: say('New message') }
  return { chat, tag: 'demes-call', body: now - began < RINGS_MS ? say('Incoming call') : say('Missed call') }
}
