// @vitest-environment happy-dom
import { render } from '@testing-library/react'
import { expect, it } from 'vitest'
import { chat, member } from '../testing/samples'
import { Mentioned, MessageText } from './MessageText'
import { suggestionsFor } from './useCompletion'

const here = chat({
  members: [
    member('me'), member('René Roy'), member('Rene'), member('Łukasz'), member('张三'), member('علی\u200Cرضا'), member('O’Brien'),
    member('Dee', { device: 'd1', account: '7k2qaa' }), member('Dee', { device: 'd2', account: '9x4maa' }),
  ],
})

it.each([
  ['@rene', ['@Rene', '@René\u00A0Roy']], ['❤️@luk', ['@Łukasz']], ['请＠张', ['@张三']], ['「@三', ['@张三']], ['و@علي\u200Cر', ['@علی\u200Cرضا']], ["@o'b", ['@O’Brien']],
  ['@dee', ['@Dee\u00A0·\u00A07k2q', '@Dee\u00A0·\u00A09x4m']], ['info@rene', []], ['example.org/@rene', []], ['@ene', []],
])('%j is completed to %j', (before, inserts) => {
  expect(suggestionsFor(here, 'dev-me', before).suggestions.map(({ insert }) => insert)).toEqual(inserts)
})

it('offers @all only to an admin', () => {
  const asAdmin = { ...here, me: 'dev-me', members: [member('me', { role: 'admin' }), ...here.members.slice(1)] }
  expect(suggestionsFor(asAdmin, 'dev-me', '@al').suggestions.map(({ insert }) => insert)).toEqual(['@all'])
  expect(suggestionsFor(here, 'dev-me', '@al').suggestions).toEqual([])
})

it('marks the mentions that the node names, and no others', () => {
  const children = [
    { kind: 'mention' as const, text: '@Dee', accounts: ['a', 'mine'] }, { kind: 'mention' as const, text: '@Rene', accounts: ['b'] }, { kind: 'mention' as const, text: '@me' },
  ]
  const { container } = render(<Mentioned value="mine"><MessageText text="" tree={[{ kind: 'paragraph', children }]} /></Mentioned>)
  expect([...container.querySelectorAll('bdi')].map((one) => one.className)).toEqual(['mention mention-you', 'mention mention-member', ''])
})
