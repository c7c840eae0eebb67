import { expect, it } from 'vitest'
import { settled } from '../testing/samples'
import { firstShown, ROWS_LIMIT, ROWS_STEP, spanFrom, topAt } from './span'
import { type Row, timeline } from './timeline'

const room = { changes: [], notices: [], outbox: [], newAfter: null, hasOlder: false, hasNewer: false }
/** Rows of the messages with these positions, with the heading of their day. */
const rowsOf = (first: number, last: number): Row[] =>
  timeline({ ...room, messages: Array.from({ length: last - first + 1 }, (_, at) => settled('bob', first + at, first + at)) }, () => false)
const positions = (rows: readonly Row[]) => rows.flatMap((row) => (row.kind === 'message' ? [row.message.position] : []))
const shown = (rows: readonly Row[], top: string | null, following = false) => spanFrom(rows, firstShown(rows, top, following))

const MANY = 3 * ROWS_LIMIT

it('opens with a few rows at the end', () => {
  const { rows, above, below } = shown(rowsOf(1, MANY), null, true)
  expect(rows.length).toBeLessThan(ROWS_LIMIT)
  expect([positions(rows).at(-1), below, above + rows.length]).toEqual([MANY, 0, MANY + 1])
})

it('reaches every message upwards in small steps, and never shows more than the limit', () => {
  const rows = rowsOf(1, MANY)
  const seen = new Set<number | null | undefined>()
  let top: string | null = null
  for (let steps = 0; steps <= MANY / ROWS_STEP; steps++) {
    const span = shown(rows, top)
    expect(span.rows.length).toBeLessThanOrEqual(ROWS_LIMIT)
    for (const position of positions(span.rows)) seen.add(position)
    top = topAt(rows, span.above - ROWS_STEP)
  }
  expect(seen.size).toBe(MANY)
  expect(shown(rows, top).rows[0]?.kind).toBe('day')
})

it('stays where it is when earlier messages are loaded', () => {
  const top = topAt(rowsOf(301, 400), 0) // the heading above this row is gone afterwards
  expect(positions(shown(rowsOf(201, 400), top).rows)[0]).toBe(301)
})

it('drops rows at the top while the user follows new messages, and none while the user reads', () => {
  const top = topAt(rowsOf(1, ROWS_LIMIT), 0)
  const rows = rowsOf(1, 2 * ROWS_LIMIT)
  expect(positions(shown(rows, top, true).rows).at(-1)).toBe(2 * ROWS_LIMIT)
  expect(positions(shown(rows, top).rows)[0]).toBe(1)
})
