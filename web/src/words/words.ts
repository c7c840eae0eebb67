/**
 * Translates the page. Components pass English texts to `t`, and web/locales has all languages. `{name}` in a text is
 * replaced by a value; `n` selects the plural form.
 */
import { Fragment, type ReactNode, createElement } from 'react'
import { english, languages } from 'virtual:words'
import type source from '../../locales/en.json'
import { type Direction, isolate } from '../text/direction'
import { catalogues } from './catalogues'
import { type Forms, selectForm } from './forms'
import { matchLanguage } from './match'
import { localesOf } from './region'

type AnyText = Exclude<keyof typeof source, `@${string}`>
/** The names of the values in a text: "{n} of {others}" has `n` and `others`. */
export type ValuesIn<T extends string> = T extends `${string}{${infer Name}}${infer Rest}` ? Name | ValuesIn<Rest> : never
/** A text without values. */
export type Text = { [T in AnyText]: ValuesIn<T> extends never ? T : never }[AnyText]
/** The values that a text needs; nothing if it has none. `n` may also only select the plural form. */
export type Values<T extends string, V> = [ValuesIn<T>] extends [never] ? [] : [values: Record<ValuesIn<T>, V> & { n?: number }]

/** The name of a file in web/locales, such as `de`. */
export type Language = string

export const LANGUAGES = languages

export function isLanguage(word: string | null | undefined): word is Language {
  return word !== null && word !== undefined && Object.hasOwn(LANGUAGES, word)
}

let language: Language = 'en'
let locales = localesOf(language)
let plurals = new Intl.PluralRules(language)
let numbers = new Intl.NumberFormat(locales.numbers)
const listeners = new Set<() => void>()

/** Returns the first of the user's languages that is translated. */
export const preferredLanguage = (wanted: readonly string[]): Language => matchLanguage(wanted, Object.keys(LANGUAGES))

export function setLanguage(next: Language): void {
  language = next
  locales = localesOf(next)
  plurals = new Intl.PluralRules(next)
  numbers = new Intl.NumberFormat(locales.numbers)
  document.documentElement.lang = next
  document.documentElement.dir = currentDirection()
  for (const listener of listeners) listener()
}

export const currentLanguage = () => language

export const currentDirection = (): Direction => LANGUAGES[language]?.direction ?? 'ltr'

/** Prepares a name or another value for a sentence of the page, whose words it must not reorder. */
export const inSentence = (value: string) => isolate(value, currentDirection())

/** The locale for `Intl`. */
export const locale = () => locales.words

/** The locale for a number without a word beside it. */
export const numberLocale = () => locales.numbers

export function onLanguageChange(listener: () => void): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

export const formOf = (forms: Forms, values: Record<string, unknown>, rules = plurals) => selectForm(forms, values, rules)

const englishPlurals = new Intl.PluralRules('en')

function template(text: AnyText, values: Record<string, unknown>): string {
  const forms = catalogues.get(language)?.texts[text]
  return forms === undefined ? formOf(english[text] ?? text, values, englishPlurals) : formOf(forms, values)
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
  return fill(template(text, values), values)
}

/** The same with React elements as values. */
export function tRich<T extends AnyText>(text: T, ...[given]: Values<T, ReactNode>): ReactNode {
  const values: Record<string, ReactNode> = given ?? {}
  const parts = template(text, values).split(/\{(\w+)\}/u)
  // oxlint-disable-next-line react/no-array-index-key -- the parts of a sentence never move
  return parts.map((part, at) => createElement(Fragment, { key: at }, at % 2 === 0 ? part : format(values[part])))
}
