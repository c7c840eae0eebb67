import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { type Locales, readLocales } from './locales'
import { savedTables, savedWords } from './saved'

const repository = join(process.cwd(), '..')
const locales = readLocales(join(process.cwd(), 'locales'))
const withTexts = (language: string, texts: Record<string, string>): Locales =>
  ({ ...locales, messages: new Map([...locales.messages, [language, { ...locales.messages.get(language), ...texts }]]) })

it('adds a sum with each clock for a corrected text, and keeps all earlier ones', () => {
  const [path = '', sums = ''] = savedTables(withTexts('es', { Earlier: 'Más atrás' }), repository)[1] ?? []
  const committed = readFileSync(join(repository, path), 'utf8')
  expect(sums.slice(0, committed.length)).toBe(committed)
  expect(sums.slice(committed.length)).toMatch(/^(?:[\da-f]{64} es\n){2}$/u)
})

it('gives a new language its direction, its plural rule, and English for what it lacks', () => {
  const words = savedWords(withTexts('yi', { '{1} days': '{1, plural, one {a} other {# b}}' }), 'yi')
  expect(words).toMatchObject({ '@direction': 'rtl', '@one': '1', '{1} days@one': 'a', '{1} days': '{1} b', Earlier: 'Earlier' })
})

it.each([
  ['Sunday,Monday,Tuesday,Wednesday,Thursday,Friday,Saturday', '日，一，二，三，四，五，六', 'it needs 7 names'],
  ['{1}, part {2}', '{1} {2, plural, other {#}}', 'only {1} can select a plural'],
])('refuses a wrong translation of %j', (key, text, fault) => {
  expect(() => savedWords(withTexts('zh-Hans', { [key]: text }), 'zh-Hans')).toThrow(fault)
})
