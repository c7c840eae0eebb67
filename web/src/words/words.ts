/**
 * Translates the page. Components pass English texts to `t`, and the catalogue has the other languages. `{name}` in a text is
 * replaced by a value; `n` selects the plural form.
 */
import { Fragment, type ReactNode, createElement } from 'react'
import { type Direction, isolate } from '../text/direction'
import { catalogue } from './catalogue'

type AnyText = keyof typeof catalogue
/** The names of the values in a text: "{n} of {others}" has `n` and `others`. */
export type ValuesIn<T extends string> = T extends `${string}{${infer Name}}${infer Rest}` ? Name | ValuesIn<Rest> : never
/** A text without values. */
export type Text = { [T in AnyText]: ValuesIn<T> extends never ? T : never }[AnyText]
/** The values that a text needs; nothing if it has none. `n` may also only select the plural form. */
export type Values<T extends string, V> = [ValuesIn<T>] extends [never] ? [] : [values: Record<ValuesIn<T>, V> & { n?: number }]

export type Language = 'en' | 'de' | 'fa'

/** A text, or one for each plural form. */
export type Forms = string | (Partial<Record<Intl.LDMLPluralRule, string>> & { other: string })
/** A text in German and Persian, and in English if it has plural forms. */
export type Translations = readonly [de: Forms, fa: Forms, en?: Forms]
const COLUMN = { de: 0, fa: 1, en: 2 } as const satisfies Record<Language, keyof Translations>

export const LANGUAGES: Record<Language, string> = { en: 'English', de: 'Deutsch', fa: 'فارسی' }
const RIGHT_TO_LEFT = new Set<Language>(['fa'])

export function isLanguage(word: string | null | undefined): word is Language {
  return word !== null && word !== undefined && Object.hasOwn(LANGUAGES, word)
}

/** Returns the user's regional variant of a language, such as en-GB. */
const regionOf = (language: Language) => navigator.languages?.find((each) => each.split('-')[0] === language) ?? language

let language: Language = 'en'
let region = regionOf(language)
let plurals = new Intl.PluralRules(language)
let numbers = new Intl.NumberFormat(region)
const listeners = new Set<() => void>()

/** Returns the first of the user's languages that is translated. */
export function preferredLanguage(wanted: readonly string[]): Language {
  return wanted.map((each) => each.split('-')[0]).find((each) => isLanguage(each)) ?? 'en'
}

export function setLanguage(next: Language): void {
  language = next
  region = regionOf(next)
  plurals = new Intl.PluralRules(next)
  numbers = new Intl.NumberFormat(region)
  document.documentElement.lang = next
  document.documentElement.dir = currentDirection()
  for (const listener of listeners) listener()
}

export const currentLanguage = () => language

export const currentDirection = (): Direction => (RIGHT_TO_LEFT.has(language) ? 'rtl' : 'ltr')

/** Prepares a name or another value for a sentence of the page, whose words it must not reorder. */
export const inSentence = (value: string) => isolate(value, currentDirection())

/** The locale for `Intl`. */
export const locale = () => region

export function onLanguageChange(listener: () => void): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Returns a text in the current language, with the names of its values still in it; undefined if English needs no entry. */
export function translated(row: Translations, n?: unknown): string | undefined {
  const forms = row[COLUMN[language]]
  if (typeof forms !== 'object') return forms
  return forms[plurals.select(typeof n === 'number' ? n : 0)] ?? forms.other
}

const rows: Partial<Record<AnyText, Translations>> = catalogue

function template(text: AnyText, n: unknown): string {
  const row = rows[text]
  return (row && translated(row, n)) ?? text
}

function format<V>(value: V): V | string {
  if (typeof value === 'number') return numbers.format(value)
  // Other programs would take an invisible character for a part of the link.
  return typeof value === 'string' && !/^https?:\/\/\S+$/u.test(value) ? inSentence(value) : value
}

/** Fills in the values of a text that is translated already. */
export function fill(text: string, values: Record<string, string | number>): string {
  return text.replace(/\{(\w+)\}/gu, (place, name: string) => String(format(values[name] ?? place)))
}

/** Translates a text and fills in its values. */
export function t<T extends AnyText>(text: T, ...[given]: Values<T, string | number>): string {
  const values: Record<string, string | number> = given ?? {}
  return fill(template(text, values['n']), values)
}

/** The same with React elements as values. */
export function tRich<T extends AnyText>(text: T, ...[given]: Values<T, ReactNode>): ReactNode {
  const values: Record<string, ReactNode> = given ?? {}
  const parts = template(text, values['n']).split(/\{(\w+)\}/u)
  // oxlint-disable-next-line react/no-array-index-key -- the parts of a sentence never move
  return parts.map((part, at) => createElement(Fragment, { key: at }, at % 2 === 0 ? part : format(values[part])))
}
