import type { Join } from '../api/types'
import { useLasting } from '../ui/useLasting'
import { mailedJoinSign } from './signs'

/** A member who is online answers a mailed request within this time. */
export const ANSWER_MS = 10_000

/** Returns the sign of a join whose request a relay has taken, and whether it is too early to say that nobody is there. */
export function useJoinSign(join: Join): { mailed: string | null; isEarly: boolean } {
  const mailed = mailedJoinSign(join)
  const isOverdue = useLasting(mailed !== null, ANSWER_MS)
  return { mailed, isEarly: mailed !== null && !isOverdue && join.awaited_devices === undefined }
}
