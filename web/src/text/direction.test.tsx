import { cleanup, render } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { TextNode } from '../api/types'
import { lastDirection, MessageText } from '../chat/MessageText'
import { picker } from '../testing/random'
import { setLanguage, t } from '../words/words'
import { directionOf, directionOfField } from './direction'
import { formatList } from './time'

afterEach(() => {
  cleanup()
  setLanguage('en')
})

const WORDS = { rtl: ['سلام دوستان', 'שלום לכולם', 'مرحبا', 'ދިވެހި', '𞤀𞤣𞤤𞤢𞤥'], ltr: ['Hello all', 'Привет', '明天见', 'नमस्ते', 'e.g. this'] }
const LEADS = [
  '@Ann', '@Ben\u00A0Lee', '@علی', 'https://wiki.example/تهران', 'www.example.org', 'ann@example.org', 'notes.pdf', '`go test`', '12:30', '۱۲', '١٢٣', '1.', '+49',
  '🙂', 'ℹ️', '🇮🇷', ':heart:', '(', '«', '-', '،',
]

it('takes the direction from the first word, whatever stands before it', () => {
  const pick = picker(31)
  for (let round = 0; round < 2_000; round++) {
    const direction = pick(['rtl', 'ltr'] as const)
    const leads = Array.from({ length: pick([0, 1, 2, 3]) }, () => pick(LEADS))
    const text = [...leads, pick(WORDS[direction]), pick([...LEADS, ...WORDS.rtl, ...WORDS.ltr])].join(' ')
    expect([text, directionOf(text)]).toEqual([text, direction])
  }
})

it('lets a mention or a link decide if there is nothing else', () => {
  expect(['@علی', 'https://example.org/', '12 🙂', '@Ann،سلام', '\u200FOK باشه'].map(directionOf)).toEqual(['rtl', 'ltr', 'ltr', 'rtl', 'rtl'])
})

it('leaves a field with lines of both directions to the browser', () => {
  expect(['', '@Ann سلام\n12', 'سلام\nHello'].map(directionOfField)).toEqual([undefined, 'rtl', 'auto'])
})

const words = (text: string): TextNode => ({ kind: 'text', text })
const block = (kind: TextNode['kind'], ...children: TextNode[]): TextNode => ({ kind, children })
const directions = (text: string, tree?: TextNode[]) =>
  [...render(<MessageText text={text} tree={tree} />).container.querySelectorAll('[dir]')].map((part) => `${part.tagName} ${part.getAttribute('dir')}`)

it('gives each line, quote and item of a message its own direction', () => {
  expect(directions('سلام\n12\nHello')).toEqual(['P ltr', 'SPAN rtl'])
  expect(lastDirection({ text: 'Hello\nسلام\n🙂' })).toBe('rtl')
  expect(directions('', [
    block('paragraph', { kind: 'mention', text: '@Ann Lee' }, words(' '), block('bold', words('שלום'))),
    block('quote', block('paragraph', words('Hello'))),
    block('list', block('item', words('milk')), block('item', words('نان'))),
  ])).toEqual(['P rtl', 'BLOCKQUOTE ltr', 'P ltr', 'LI ltr', 'LI rtl'])
})

it('isolates names that run against the page', () => {
  expect(t('Block {name}?', { name: 'Ann' })).toBe('Block Ann?')
  expect(t('Block {name}?', { name: 'علی 2' })).toBe('Block \u2067علی 2\u2069?')
  expect(formatList(['علی', 'שרה'])).toBe('\u2067علی\u2069 and \u2067שרה\u2069')
  setLanguage('fa')
  expect(t('Block {name}?', { name: 'Ann!' })).toBe('\u2066Ann!\u2069 مسدود شود؟')
  expect(t('Block {name}?', { name: formatList(['Ann', 'Bo']) })).toMatch(/^\u2067\u2066Ann\u2069 و/u)
})
