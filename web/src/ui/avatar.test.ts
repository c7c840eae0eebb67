import { expect, it } from 'vitest'
import { huesOf } from './Avatar'

it('gives the people of a chat different colours, although the user knows more people than there are colours', () => {
  const groups = Array.from({ length: 20 }, (_, at) => ['me', ...[1, 2, 3].map((n) => `person ${2 * at + n}`)])
  const hues = huesOf(groups)
  for (const group of groups) expect(new Set(group.map((id) => hues.get(id))).size).toBe(group.length)
})
