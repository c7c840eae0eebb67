import { expect, it } from 'vitest'
import type { TextNode } from '../api/types'
import { plainText } from './plain'

const node = (kind: TextNode['kind'], ...parts: (TextNode | string)[]): TextNode =>
  ({ kind, children: parts.map((part) => (typeof part === 'string' ? { kind: 'text', text: part } : part)) })

it.each<[string, TextNode[]]>([
  ['Dinner is ~~cancelled~~ at 8', [node('paragraph', node('bold', 'Dinner'), ' is ', node('struck', 'cancelled'), ' at 8')]],
  ['“I’ll pay”\nreally?', [node('quote', node('paragraph', 'I’ll pay')), node('paragraph', 'really?')]],
  ['3. Oktober\n4. Oktober', [{ ...node('list', node('item', 'Oktober'), node('item', 'Oktober')), start: 3 }]],
  ['• milk\n• chocolate', [node('list', node('item', 'milk'), node('item', 'chocolate'))]],
])('keeps the meaning of %j', (expected, tree) => {
  expect(plainText({ text: 'as typed', tree })).toBe(expected)
})
