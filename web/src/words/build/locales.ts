/** Reads web/locales, and compiles its ICU messages. No parser is shipped. */
import { isUtf8 } from 'node:buffer'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isArgumentElement, isLiteralElement, isPluralElement, isPoundElement, type MessageFormatElement, parse } from '@formatjs/icu-messageformat-parser'
import type { Catalogue, Forms, LanguageInfo, Texts } from '../forms.ts'

/** Who shows a text. */
export type Context = 'page' | 'node' | 'worker' | 'desktop' | 'android' | 'saved' | 'app'

/** What en.json says about a text, under its key with an @ in front. */
interface Note {
  /** One or more contexts, with spaces between them. */
  context: string
  description: string
  placeholders?: Record<string, { type: string }>
}

export interface Locales {
  /** The name of each language's file. */
  files: Map<string, string>
  notes: Map<string, Note>
  /** The messages of each language, by their English. English is first. */
  messages: Map<string, Record<string, string>>
}

/** Parses a language's file, also with the byte order mark that some editors write. */
export function entriesOf(json: string, file: string): [string, unknown][] {
  try {
    return Object.entries(JSON.parse(json.trimStart()) as Record<string, unknown>)
  } catch (cause) {
    const position = /position (\d+)/u.exec(String(cause))?.[1]
    const line = position === undefined ? '' : `, line ${json.trimStart().slice(0, Number(position)).split('\n').length}`
    throw new Error(`locales/${file}${line}: ${String(cause)}`, { cause })
  }
}

function readEntries(folder: string, file: string): [string, unknown][] {
  const bytes = readFileSync(join(folder, file))
  if (!isUtf8(bytes)) throw new Error(`locales/${file}: save it as UTF-8`)
  return entriesOf(bytes.toString(), file)
}

function readMessages(folder: string, file: string): Record<string, string> {
  const messages: Record<string, string> = {}
  for (const [key, message] of readEntries(folder, file)) {
    if (key.startsWith('@') || message === '') continue
    if (typeof message !== 'string') throw new Error(`locales/${file}: "${key}": the value is no text. Has a tool split the keys at their dots?`)
    messages[key] = message
  }
  return messages
}

/** Returns the BCP 47 tag that a file is named by. Translators' tools write pt_BR for pt-BR. */
function languageOf(file: string): string {
  const advice = `locales/${file}: name it by its language, such as it.json, it.arb or pt_BR.json`
  const tag = /^([a-z]{2,3}(?:[_-][a-z\d]+)*)\.(?:json|arb)$/iu.exec(file)?.[1]?.replaceAll('_', '-') ?? ''
  let locale: Intl.Locale
  try {
    locale = new Intl.Locale(tag)
  } catch (cause) {
    throw new Error(advice, { cause })
  }
  const name = new Intl.DisplayNames('en', { type: 'language', fallback: 'none' }).of(locale.language)
  if (name === undefined) throw new Error(advice)
  return locale.baseName
}

/** Matches the glossary, hidden files, and the backups of editors. */
const NO_LANGUAGE = /^\.|\.md$|~$/u

/** Returns the file of each language. English is first. */
function filesIn(folder: string): Map<string, string> {
  const files = new Map([['en', 'en.json']])
  const others = readdirSync(folder).filter((file) => file !== 'en.json' && !NO_LANGUAGE.test(file))
  for (const file of others.sort()) {
    const language = languageOf(file)
    const earlier = files.get(language)
    if (earlier !== undefined) throw new Error(`locales/${file}: ${earlier} has the same language`)
    files.set(language, file)
  }
  return files
}

export function readLocales(folder: string): Locales {
  const files = filesIn(folder)
  return {
    files,
    notes: new Map(readEntries(folder, 'en.json').filter(([key]) => /^@[^@]/u.test(key)).map(([key, note]) => [key.slice(1), note as Note])),
    messages: new Map([...files].map(([language, file]) => [language, readMessages(folder, file)])),
  }
}

/** Returns the path of a language's file, for an error. */
export const pathOf = ({ files }: Locales, language: string) => `locales/${files.get(language) ?? language}`

/** Matches an apostrophe that ICU drops, and that makes plain text of what follows. Two stand for one. */
const QUOTING = /(?<!')(?:'')*'[{}#<>]/u

/** Compiles a message with plain values and at most one plural. `types` follow their values, as fromNode.ts reads them. */
export function compile(message: string, types: Note['placeholders'] = {}): Forms {
  if (QUOTING.test(message)) throw new Error('write the apostrophe as ’, because a straight one escapes what follows')
  const elements = parse(message, { ignoreTag: true })
  const plural = elements.find(isPluralElement)
  const place = (name: string) => (types[name] === undefined ? `{${name}}` : `{${name}:${types[name].type}}`)
  function print(element: MessageFormatElement): string {
    if (isLiteralElement(element)) return element.value
    if (isArgumentElement(element)) return place(element.value)
    if (isPoundElement(element) && plural !== undefined) return place(plural.value)
    throw new Error('only {values} and one plural are supported')
  }
  if (plural === undefined) return elements.map(print).join('')
  const hasOnlyCategories = plural.offset === 0 && plural.pluralType === 'cardinal' && Object.keys(plural.options).every((form) => !form.startsWith('='))
  if (!hasOnlyCategories) throw new Error('a plural takes only the categories of CLDR')
  const printWith = (inner: MessageFormatElement[]) => elements.flatMap((element) => (element === plural ? inner : element)).map(print).join('')
  const forms = Object.fromEntries(Object.entries(plural.options).map(([form, { value }]) => [form, printWith(value)]))
  return { ...forms, other: forms['other'] ?? '', ...(plural.value === 'n' ? {} : { by: plural.value }) }
}

/** Returns the texts that a language has for a context. */
export function textsOf(locales: Locales, language: string, context: Context): Texts {
  const texts: Texts = {}
  for (const [key, note] of locales.notes) {
    const message = locales.messages.get(language)?.[key]
    if (message === undefined || !note.context.split(' ').includes(context)) continue
    try {
      texts[key] = compile(message, note.placeholders)
    } catch (cause) {
      throw new Error(`${pathOf(locales, language)}: "${key}": ${String(cause)}`, { cause })
    }
  }
  return texts
}

export const catalogueOf = (locales: Locales, language: string): Catalogue =>
  ({ texts: textsOf(locales, language, 'page'), sentences: textsOf(locales, language, 'node') })

export function infoOf(language: string): LanguageInfo {
  const name = new Intl.DisplayNames(language, { type: 'language' }).of(language) ?? language
  const isRightToLeft = /^(?:Adlm|Arab|Aran|Hebr|Nkoo|Rohg|Syrc|Thaa)$/u.test(new Intl.Locale(language).maximize().script ?? '')
  return { name: name.replace(/^./u, (first) => first.toLocaleUpperCase(language)), direction: isRightToLeft ? 'rtl' : 'ltr' }
}
