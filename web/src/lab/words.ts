/** Translates the lab's page, as ../words/words.ts does the messenger's. Neither bundle has the other's texts. */
import { currentLanguage, fill, formOf, inSentence, locale, type Values } from '../words/words'
import { catalogue, type Translations } from './catalogue'
import type { Step } from './state'
import storyWords from './storyWords.json'

/** The lab's languages, in the order of `Translations`. */
export const LAB_LANGUAGES = ['de', 'fa', 'en']

function translated(row: Translations, n?: unknown): string | undefined {
  const forms = row[LAB_LANGUAGES.indexOf(currentLanguage())]
  return forms && formOf(forms, { n })
}

export function t<T extends keyof typeof catalogue>(text: T, ...[given]: Values<T, string | number>): string {
  const values: Record<string, string | number> = given ?? {}
  return fill(translated(catalogue[text], values['n']) ?? text, values)
}

const ROWS: Record<string, unknown> = { ...catalogue, ...storyWords }

/** Translates a title or a city that the lab has sent. What is not known stays as it is. */
export function fromLab(english: string): string {
  return (Object.hasOwn(ROWS, english) ? translated(ROWS[english] as Translations) : undefined) ?? english
}

export const formatNames = (names: readonly string[]) => new Intl.ListFormat(locale()).format(names.map(inSentence))

export function sentenceOf({ key, text, values = {} }: Step): string {
  const template = fromLab(key)
  if (template === key) return text
  return fill(template, Object.fromEntries(Object.entries(values).map(([name, value]) => [name, Array.isArray(value) ? formatNames(value) : value])))
}
