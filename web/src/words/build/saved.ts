/** Makes the words that a saved chat carries. spec/contents.md describes them, and transcript/words.go reads them. */
import { join } from 'node:path'
import type { Forms } from '../forms.ts'
import { infoOf, type Locales, pathOf, textsOf } from './locales.ts'
import { sumOf, withSums } from './sums.ts'

type Words = Record<string, string>

const FOLDER = 'internal/feature/export/transcript'

/** How many names each list may have, by its first name. */
const LIST_LENGTHS: Record<string, number[]> = { January: [12, 24], Sunday: [7] }

function faultOf(key: string, forms: Forms): string | undefined {
  if (typeof forms !== 'string' && forms.by !== '1') return 'only {1} can select a plural'
  const lengths = LIST_LENGTHS[key.split(',')[0] ?? '']
  const isComplete = lengths === undefined || (typeof forms === 'string' && lengths.includes(forms.split(',').length))
  return isComplete ? undefined : `it needs ${lengths.join(' or ')} names, with "," between them`
}

/** Returns the numbers below 200 that take a plural form. */
function numbersOf(language: string, form: string): string {
  const rules = new Intl.PluralRules(language)
  return Array.from({ length: 200 }, (_, n) => n).filter((n) => rules.select(n) === form).join(' ')
}

export function savedWords(locales: Locales, language: string): Words {
  const words: Words = infoOf(language).direction === 'rtl' ? { '@direction': 'rtl' } : {}
  for (const [key, forms] of Object.entries({ ...textsOf(locales, 'en', 'saved'), ...textsOf(locales, language, 'saved') })) {
    const fault = faultOf(key, forms)
    if (fault !== undefined) throw new Error(`${pathOf(locales, language)}: "${key}": ${fault}`)
    const isDefaultPattern = key.startsWith('{month}') && forms === key // without these, earlier releases know the English words
    if (isDefaultPattern) continue
    const { by: _by, other, ...plurals } = typeof forms === 'string' ? { other: forms, by: undefined } : forms
    words[key] = other
    for (const [form, text] of Object.entries(plurals)) {
      words[`${key}@${form}`] = text
      words[`@${form}`] = numbersOf(language, form)
    }
  }
  return Object.fromEntries(Object.entries(words).sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b))))
}

/** Returns JSON as Go writes it. */
const marshal = (value: unknown) =>
  JSON.stringify(value).replace(/[<>&\u2028\u2029]/gu, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`)

const with24HourClock = (words: Words): Words => Object.fromEntries(Object.entries(words).filter(([key]) => !key.startsWith('{time}')))

/** Returns the current words and the sums of all that there have been, by their paths in the repository. */
export function savedTables(locales: Locales, repository: string): [string, string][] {
  const all = [...locales.messages.keys()].map((language): [string, Words] => [language, savedWords(locales, language)])
  const current = all.flatMap(([language, words]) => [with24HourClock(words), words].map((version): [string, string] => [language, sumOf(marshal([language, version]))]))
  const sums = withSums(join(repository, FOLDER, 'words.sums'), current)
  return [[`${FOLDER}/words.json`, `${JSON.stringify(Object.fromEntries(all), null, 1)}\n`], [`${FOLDER}/words.sums`, sums]]
}
