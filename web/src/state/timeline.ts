/** Turns a room into the rows of its message list, top to bottom. */
import type { Import } from '../api/imports'
import type { Change, Message } from '../api/types'
import { carriesImport, isOnlyImport } from '../imports/kinds'
import { dayKey } from '../text/time'
import { isHidden } from './hidden'
import type { HostChange } from './host'
import { firstPosition, lastPosition } from './messages'
import type { Notice, Queued, Room } from './state'

/** Messages of one author within this time are grouped under one name. */
const GROUP_MS = 5 * 60_000

export type Row =
  | { kind: 'day'; key: string; time: string }
  | { kind: 'new'; key: string }
  | { kind: 'gap'; key: string }
  | { kind: 'notice'; key: string; notice: Notice }
  | { kind: 'change'; key: string; change: Change }
  | { kind: 'host'; key: string; change: HostChange }
  | { kind: 'message'; key: string; message: Message; first: boolean; last: boolean }
  | { kind: 'import'; key: string; import: Import }
  | { kind: 'shared'; key: string; message: Message }
  | { kind: 'queued'; key: string; item: Queued }

function isSameGroup(a: Message, b: Message, isMine: (message: Message) => boolean): boolean {
  return ((a.author.account ?? a.author.device) === (b.author.account ?? b.author.device) || (isMine(a) && isMine(b))) && Math.abs(Date.parse(b.sent_at) - Date.parse(a.sent_at)) < GROUP_MS
}

function noticesByAnchor(notices: readonly Notice[]): Map<string | null, Notice[]> {
  const groups = new Map<string | null, Notice[]>()
  for (const notice of notices) groups.set(notice.after, [...(groups.get(notice.after) ?? []), notice])
  return groups
}

const noticeRow = (notice: Notice): Row => ({ kind: 'notice', key: notice.id, notice })

/** Marks the first and last message of each group. */
export function grouped(rows: Row[], isMine: (message: Message) => boolean): Row[] {
  return rows.map((row, at) => {
    if (row.kind !== 'message') return row
    const above = rows[at - 1]
    const below = rows[at + 1]
    return {
      ...row,
      first: above?.kind !== 'message' || !isSameGroup(above.message, row.message, isMine),
      last: below?.kind !== 'message' || !isSameGroup(row.message, below.message, isMine),
    }
  })
}

/** What the rows depend on. Other news about a room leaves them as they are. */
export type Timeline = Pick<Room, 'messages' | 'changes' | 'notices' | 'outbox' | 'newAfter' | 'newSkips' | 'hasOlder' | 'hasNewer'> & { hostChanges?: HostChange[]; gaps?: number[] }

type AnyChange = Change | HostChange

/** Inserts the changes of host among the others, by position and then by time. Each list keeps its order, whatever the clocks say. */
function mergeChanges(changes: readonly Change[], hostChanges: readonly HostChange[]): AnyChange[] {
  const merged: AnyChange[] = [...changes]
  for (const change of hostChanges) {
    const precedes = (other: AnyChange) => {
      if (other.after_position !== change.after_position) return other.after_position < change.after_position
      return 'host' in other || other.kind === 'started' || Date.parse(other.at) <= Date.parse(change.at)
    }
    merged.splice(merged.findLastIndex(precedes) + 1, 0, change)
  }
  return merged
}

/** Returns the changes that stand between the messages of the window, or right before or after them. */
function changesInWindow({ messages, changes, hostChanges = [], hasOlder, hasNewer }: Timeline): AnyChange[] {
  const from = hasOlder ? (firstPosition(messages) ?? 1) - 1 : 0
  const to = hasNewer ? (lastPosition(messages) ?? 0) : Infinity
  return mergeChanges(changes, hostChanges).filter((change) => change.after_position >= from && change.after_position <= to)
}

/** Changes are settled, so they stand above what is not. A message that was set aside is from before them. */
function standsAbove(change: AnyChange, message: Message): boolean {
  return message.position === null ? message.state !== 'settled' : change.after_position < message.position
}

/** `isMine` recognises what the user wrote on any device: the "New" line never stands above that. */
export function timeline(room: Timeline, isMine: (message: Message) => boolean): Row[] {
  const rows: Row[] = []
  const now = Date.now()
  const notices = noticesByAnchor(room.notices)
  let day = ''
  const addDay = (time: string, key: string) => {
    const today = dayKey(time)
    if (today !== day) rows.push({ kind: 'day', key: `day-${today}-${key}`, time })
    day = today
  }
  const changes = changesInWindow(room)
  const gaps = new Set(room.gaps)
  let next = 0
  const addChanges = (isDue: (change: AnyChange) => boolean) => {
    for (let change = changes[next]; change !== undefined && isDue(change); change = changes[++next]) {
      const endsGap = gaps.delete(change.after_position)
      if (endsGap) rows.push({ kind: 'gap', key: `gap-${change.id}` })
      addDay(change.at, change.id)
      rows.push('host' in change ? { kind: 'host', key: `host-${change.id}`, change } : { kind: 'change', key: `change-${change.id}`, change })
    }
  }
  let newShown = room.newAfter === null
  if (!room.hasOlder) rows.push(...(notices.get(null) ?? []).map(noticeRow))
  for (const message of room.messages) {
    addChanges((change) => standsAbove(change, message))
    const repeatsImportLine = !room.hasOlder && message === room.messages[0] && isOnlyImport(message) && message.state !== 'failed'
    if (isHidden(message, now) || repeatsImportLine) {
      rows.push(...(notices.get(message.id) ?? []).map(noticeRow))
      continue
    }
    addDay(message.sent_at, message.id)
    const isNew = () => !isMine(message) && message.read_ahead !== true && room.newSkips?.includes(message.id) !== true
    if (!newShown && isNew() && (message.position === null ? message.state !== 'settled' : message.position > (room.newAfter ?? 0))) {
      rows.push({ kind: 'new', key: 'new' })
      newShown = true
    }
    rows.push(carriesImport(message) ? { kind: 'shared', key: message.id, message } : { kind: 'message', key: message.id, message, first: true, last: true })
    rows.push(...(notices.get(message.id) ?? []).map(noticeRow))
  }
  addChanges(() => true)
  const queued = room.hasNewer ? [] : room.outbox.filter((item) => item.echo === undefined)
  rows.push(...queued.map((item): Row => ({ kind: 'queued', key: item.key, item })))
  return grouped(rows, isMine)
}
