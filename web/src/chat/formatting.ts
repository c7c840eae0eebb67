/** The keys that format the selection in the message field. */
import type { KeyboardEvent } from 'react'
import { findShortcut, isMac } from '../ui/shortcut'

/** The marks by the key that is pressed with Ctrl or Cmd. */
const MARKS: Record<string, string> = { 'Ctrl+B': '**', 'Ctrl+I': '_', 'Ctrl+Shift+X': '~~' }

/** Replaces the range `from`..`to` by `insert`, and then selects `start`..`end`. */
interface Edit {
  from: number
  to: number
  insert: string
  start: number
  end: number
}

const WORD_CHARACTER = /[\p{L}\p{M}\p{N}\u200C'’]/u

/** Returns the selection without the spaces at its ends, where a mark would be only text. A cursor selects its word. */
function spanOf(text: string, start: number, end: number): [number, number] {
  let [from, to] = [start, end]
  while (from < to && /\s/u.test(text.charAt(from))) from++
  while (from < to && /\s/u.test(text.charAt(to - 1))) to--
  if (from < to) return [from, to]
  while (WORD_CHARACTER.test(text.charAt(from - 1))) from--
  while (WORD_CHARACTER.test(text.charAt(to))) to++
  return [from, to]
}

/** Puts a mark around the selection, or removes it. A cursor at the end of marked text steps over the closing mark. */
export function toggleMark(text: string, start: number, end: number, mark: string): Edit {
  const size = mark.length
  const endsSpan = start === end && text.startsWith(mark, end) && text.slice(0, start).includes(mark) && !text.endsWith(mark, start)
  if (endsSpan) return { from: end, to: end + size, insert: mark, start: end + size, end: end + size }
  let [from, to] = spanOf(text, start, end)
  if (text.endsWith(mark, from) && text.startsWith(mark, to)) [from, to] = [from - size, to + size]
  const span = text.slice(from, to)
  const isMarked = span.length >= 2 * size && span.startsWith(mark) && span.endsWith(mark)
  if (isMarked) return { from, to, insert: span.slice(size, -size), start: from, end: to - 2 * size }
  return { from, to, insert: mark + span + mark, start: from + size, end: to + size }
}

function markOf({ nativeEvent, ctrlKey, metaKey }: KeyboardEvent): string | undefined {
  const hasModifier = isMac() ? metaKey : ctrlKey // there, Ctrl+B moves the cursor
  return hasModifier ? findShortcut(nativeEvent, MARKS) : undefined
}

/** Applies a formatting key to its field. Returns false for any other key. */
export function formatByKey(event: KeyboardEvent<HTMLTextAreaElement>): boolean {
  const mark = markOf(event)
  if (mark === undefined) return false
  const field = event.currentTarget
  const edit = toggleMark(field.value, field.selectionStart, field.selectionEnd, mark)
  field.setSelectionRange(edit.from, edit.to)
  document.execCommand(edit.insert === '' ? 'delete' : 'insertText', false, edit.insert) // no other API keeps the undo history
  field.setSelectionRange(edit.start, edit.end)
  return true
}
