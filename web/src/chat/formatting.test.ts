import { expect, it } from 'vitest'
import { toggleMark } from './formatting'

it.each([
  ['a [word] here', '**', 'a **[word]** here'],
  ['a **[word]** here', '**', 'a [word] here'],
  ['a [**word**] here', '**', 'a [word] here'],
  ['a[ word ]here', '_', 'a _[word]_ here'],
  ['a wo[]rd', '~~', 'a ~~[word]~~'],
  ['a []', '**', 'a **[]**'],
  ['a **[]**', '**', 'a []'],
  ['a **two words[]**', '**', 'a **two words**[]'],
])('toggles the mark in %j', (before, mark, after) => {
  const text = before.replaceAll(/[[\]]/gu, '')
  const edit = toggleMark(text, before.indexOf('['), before.indexOf(']') - 1, mark)
  const next = text.slice(0, edit.from) + edit.insert + text.slice(edit.to)
  expect(`${next.slice(0, edit.start)}[${next.slice(edit.start, edit.end)}]${next.slice(edit.end)}`).toBe(after)
})
