import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { NodeSentence } from '../api/types'
import type { Action } from '../state/state'
import { draw } from '../testing/draw'
import { chat, node, who } from '../testing/samples'
import { setLanguage } from '../words/words'
import { Banners } from './Banners'

afterEach(() => {
  cleanup()
  setLanguage('en')
})

const shown = () => screen.getByRole('status').textContent
const opened: Action = { type: 'opened', node, chats: [chat()], asOf: 0, at: 0 }
const hostEvent = (seq: number, text: string, kind?: 'reordered' | 'dishonest', coded?: NodeSentence): Action => (
  { type: 'live', at: 0, event: { type: 'host', run: 'r', seq, chat: 'c1', detail: chat(), text, line_kind: kind, coded_text: coded && [coded] } }
)

it('names the dissenters while there are any', () => {
  const drawn = draw(<Banners chat={chat({ dissenters: [who('bob')] })} />)
  expect(shown()).toContain('bob has this chat in a different order.')
  drawn.draw(<Banners chat={chat({ dissenters: [who('bob'), who('zoe')] })} />)
  expect(shown()).toContain('bob and zoe have this chat in a different order.')
  drawn.draw(<Banners chat={chat()} />)
  expect(shown()).toBe('')
})

it.each([
  ['reordered' as const, 'zwei Reihenfolgen', { code: 'Any words' }],
  ['dishonest' as const, 'Dr. Bo hat den', { code: 'Any words about {1}', values: [{ text: 'Dr. Bo' }] }],
])('translates a line of the kind %s, and shows it until it is dismissed', (kind, german, coded) => {
  setLanguage('de')
  draw(<Banners chat={chat()} />, opened, hostEvent(1, 'Any words', kind, coded), hostEvent(2, 'zoe hosts now'))
  expect(shown()).toContain(german)
  fireEvent.click(screen.getByRole('button'))
  expect(shown()).toBe('')
})
