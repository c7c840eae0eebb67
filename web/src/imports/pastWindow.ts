/** Pure functions on the window of imported messages. */
import type { Import, PastPage } from '../api/imports'
import type { Hit, Message } from '../api/types'
import { cutWindow } from '../state/messages'
import type { Row } from '../state/timeline'
import { dayKey } from '../text/time'
import { wholeOf } from './describe'

/** Adds a page next to the message `edge`. The window stays as it is if the user has jumped away from that. */
export function extended(window: PastPage, page: PastPage, side: 'older' | 'newer', edge: string): PastPage {
  if (window.messages.at(side === 'older' ? 0 : -1)?.id !== edge) return window
  if (side === 'older') {
    const { messages, cutNewer } = cutWindow([...page.messages, ...window.messages], side)
    return { messages, has_older: page.has_older, has_newer: window.has_newer || cutNewer }
  }
  const { messages, cutOlder } = cutWindow([...window.messages, ...page.messages], side)
  return { messages, has_older: window.has_older || cutOlder, has_newer: page.has_newer }
}

export function withStars(window: PastPage, stars: readonly Hit[]): PastPage {
  const starred = new Set(stars.map((hit) => hit.message))
  return { ...window, messages: window.messages.map((message) => (starred.has(message.id) === (message.starred === true) ? message : { ...message, starred: starred.has(message.id) })) }
}

export const isOfDeletedImport = ({ imported }: Message, imports: readonly Import[] | null) => imported !== undefined && imports?.every((one) => one.id !== imported.import) === true

const byEnd = (a: Import, b: Import) => (wholeOf(a).last ?? '').localeCompare(wholeOf(b).last ?? '')
const importRow = (one: Import): Row => ({ kind: 'import', key: `import-${one.id}`, import: one })

/** Returns the rows of a window. The past ends with a line for each import, also for those that cannot be read. */
export function pastRows(window: PastPage | null, imports: readonly Import[]): Row[] {
  const rows: Row[] = []
  let day = ''
  for (const message of window?.messages ?? []) {
    const today = dayKey(message.sent_at)
    if (today !== day) rows.push({ kind: 'day', key: `day-${today}-${message.id}`, time: message.sent_at })
    day = today
    rows.push({ kind: 'message', key: message.id, message, first: true, last: true })
  }
  return window?.has_newer === true ? rows : [...rows, ...imports.filter((one) => window !== null || one.problem !== undefined).toSorted(byEnd).map(importRow)]
}
