import type { Join } from '../api/types'
import { hasFailed } from '../state/joining'
import { later } from '../ui/later'

const GuestWake = later(async () => (await import('../webapp/GuestWake')).GuestWake)

/** Whether a join still waits for an answer of which the chat's server can notify this browser. */
export const canNotifyOf = (join: Join) => join.notifies === true && join.state !== 'joined' && !hasFailed(join)

/** Offers notifications once for all of these joins. */
export function JoinNotice({ joins }: { joins: Join[] }) {
  return joins.some(canNotifyOf) && <GuestWake />
}
