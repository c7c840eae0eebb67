/** Reads web/locales, and compiles its ICU messages. No parser is shipped. */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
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
  notes: Map<string, Note>
  /** The messages of each language, by their English. English is first. */
  messages: Map<string, Record<string, string>>
}

const isMessage = (entry: [string, unknown]): entry is [string, string] => !entry[0].startsWith('@') && entry[1] !== ''

/** Parses a language's file, also with the byte order mark that some editors write. */
export function entriesOf(json: string, language: string): [string, unknown][] {
  try {
    return Object.entries(JSON.parse(json.trimStart()) as Record<string, unknown>)
  } catch (cause) {
    const position = /position (\d+)/u.exec(String(cause))?.[1]
    const line = position === undefined ? '' : `, line ${json.trimStart().slice(0, Number(position)).split('\n').length}`
    throw new Error(`locales/${language}.json${line}: ${String(cause)}`, { cause })
  }
}

export function readLocales(folder: string): Locales {
  const read = (language: string) => entriesOf(readFileSync(join(folder, `${language}.json`), 'utf8'), language)
  const others = readdirSync(folder).filter((name) => name.endsWith('.json') && name !== 'en.json').map((name) => basename(name, '.json')).sort()
  return {
    notes: new Map(read('en').filter(([key]) => /^@[^@]/u.test(key)).map(([key, note]) => [key.slice(1), note as Note])),
    messages: new Map(['en', ...others].map((language) => [language, Object.fromEntries(read(language).filter(isMessage))])),
  }
}

/** Compiles a message with plain values and at most one plural. `types` follow their values, as fromNode.ts reads them. */
export function compile(message: string, types: Note['placeholders'] = {}): Forms {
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
export function textsOf({ notes, messages }: Locales, language: string, context: Context): Texts {
  const texts: Texts = {}
  for (const [key, note] of notes) {
    const message = messages.get(language)?.[key]
    if (message === undefined || !note.context.split(' ').includes(context)) continue
    try {
      texts[key] = compile(message, note.placeholders)
    } catch (cause) {
      throw new Error(`locales/${language}.json: "${key}": ${String(cause)}`, { cause })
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
