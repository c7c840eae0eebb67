import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Forms } from '../forms'
import { catalogueOf, compile, entriesOf, infoOf, type Locales, readLocales } from './locales'
import { tablesOf } from './tables'

const locales = readLocales(join(process.cwd(), 'locales'))
const places = (text: string) => [...text.matchAll(/\{(\w+)\}/gu)].map(([, name]) => name)

const formsByLanguage = new Map([...locales.messages.keys()].map((language) => {
  const rules = new Intl.PluralRules(language)
  return [language, Array.from({ length: 200 }, (_, n): string => rules.select(n + 1))]
}))
const formsOfNumbers = (language: string) => formsByLanguage.get(language) ?? []

/** Returns what is wrong with the values and plural forms of a translation. */
function faultsOf(language: string, key: string, translation: Forms): string[] {
  const isCounted = typeof compile(locales.messages.get('en')?.[key] ?? key) !== 'string'
  const known = new Set([...places(key), ...(isCounted ? ['n'] : [])])
  const { by = 'n', ...forms } = typeof translation === 'string' ? { other: translation, by: undefined } : translation
  const numbersOf = (form: string) => formsOfNumbers(language).filter((each) => each === form)
  const faults: string[] = []
  for (const [form, text] of Object.entries(forms)) {
    const mayOmitCount = typeof translation !== 'string' && numbersOf(form).length <= 1 // "one device" must not stand for 21
    faults.push(...places(text).filter((name) => !known.has(name)).map((name) => `{${name}} is unknown`))
    faults.push(...places(key).filter((name) => !places(text).includes(name) && !(name === by && mayOmitCount)).map((name) => `{${name}} is missing`))
    if (text.trim() === '') faults.push(`${form} is empty`)
  }
  const isSentenceOfNode = locales.notes.get(key)?.context === 'node' && !key.endsWith('.')
  if (isSentenceOfNode && Object.values(forms).some((text) => text.endsWith('.'))) faults.push('the node adds the full stop')
  if (typeof translation === 'string') return faults
  if (!known.has(by)) faults.push(`{${by}} is no number here`)
  const categories: string[] = new Intl.PluralRules(language).resolvedOptions().pluralCategories
  const lacking = categories.filter((form) => numbersOf(form).length > 0 && !(form in forms))
  const foreign = Object.keys(forms).filter((form) => !categories.includes(form))
  return [...faults, ...lacking.map((form) => `${form} is missing`), ...foreign.map((form) => `${form} is no form of this language`)]
}

describe.each([...locales.messages])('locales/%s.json', (language, messages) => {
  it('has no text that is not in en.json, with a note', () => expect(Object.keys(messages).filter((key) => !locales.notes.get(key)?.description)).toEqual([]))

  it('has the values and plural forms that each text needs', () => {
    const texts = Object.entries(messages).filter(([key]) => locales.notes.has(key))
    expect(texts.flatMap(([key, message]) => faultsOf(language, key, compile(message)).map((fault) => `${key}: ${fault}`))).toEqual([])
  })
})

it.each([
  ['Geräte', '{n} is missing'],
  ['{n} {who}', '{who} is unknown'],
  ['{n, plural, one {# a} other {# b}}', 'few is missing'],
  ['{n, plural, one {a} few {# b} many {# c} other {# d}}', '{n} is missing'],
])('finds the fault in the Russian %j', (message, fault) => expect(faultsOf('ru', '{n} devices', compile(message))).toContain(fault))

it('calls a server a server', () => {
  const english = Object.values(locales.messages.get('en') ?? {})
  const isTechnical = /Nostr relays|--keeper|stores and relays/u
  expect(english.filter((text) => /\b(?:relay|keeper)/iu.test(text) && !isTechnical.test(text))).toEqual([])
})

it('compiles a plural anywhere in a text, and refuses what the page cannot show', () => {
  expect(compile('{1}: {n2, plural, one {# file} other {# files}}!', { n2: { type: 'plain' } })).toEqual({ one: '{1}: {n2:plain} file!', other: '{1}: {n2:plain} files!', by: 'n2' })
  for (const message of ['{n, plural, =0 {none} other {some}}', '{who, select, other {they}}', '{n']) expect(() => compile(message)).toThrow(/./u)
})

it('reads a file as editors save it, and names the line of a fault', () => {
  expect(entriesOf('\uFEFF{\r\n"a": "b"\r\n}', 'pl.json')).toEqual([['a', 'b']])
  expect(() => entriesOf('{\n"a": "b"\n"c": "d"}', 'pl.json')).toThrow('locales/pl.json, line 3')
})

/** Reads a folder with these files beside a small en.json. */
function readWith(files: Record<string, string | Uint8Array>): Locales {
  const folder = mkdtempSync(join(tmpdir(), 'locales-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const english = JSON.stringify({ 'Ask {name}.': 'Ask {name}.', '@Ask {name}.': { context: 'page', description: 'A hint' } })
  for (const [name, content] of Object.entries({ 'en.json': english, 'README.md': '', '.DS_Store': '', ...files })) writeFileSync(join(folder, name), content)
  return readLocales(folder)
}

const asking = (message: unknown) => JSON.stringify({ '@@locale': 'it', 'Ask {name}.': message }, null, 4)

it.each([['it.arb', 'it'], ['pt_BR.json', 'pt-BR'], ['zh_hant.arb', 'zh-Hant']])('takes %s, with four spaces and a byte order mark, as %s', (file, language) => {
  const read = readWith({ [file]: `\uFEFF${asking("L'amico d’{name}, d''{name}")}` })
  expect([...read.messages.keys()]).toEqual(['en', language])
  expect(catalogueOf(read, language).texts).toEqual({ 'Ask {name}.': "L'amico d’{name}, d'{name}" })
})

it.each<[string, Record<string, string | Uint8Array>]>([
  ['locales/it.po', { 'it.po': '' }],
  ['locales/app_it.arb', { 'app_it.arb': asking('a') }],
  ['locales/it (1).json', { 'it (1).json': asking('a') }],
  ['locales/it.json: it.arb has the same language', { 'it.arb': asking('a'), 'it.json': asking('a') }],
  ['locales/it.arb, line 2', { 'it.arb': '{\n,}' }],
  ['locales/it.arb: save it as UTF-8', { 'it.arb': Buffer.from(asking('è'), 'latin1') }],
  ['locales/it.arb: "Ask {name}."', { 'it.arb': asking({ '': 'a' }) }],
  ['locales/it.arb: "Ask {name}.": Error: write the apostrophe as ’', { 'it.arb': asking("Chiedi d'{name}.") }],
])('refuses a file with %j', (fault, files) => expect(() => catalogueOf(readWith(files), 'it')).toThrow(fault))

it('derives a language’s name and direction from its code', () => {
  expect(['es', 'he'].map(infoOf)).toEqual([{ name: 'Español', direction: 'ltr' }, { name: 'עברית', direction: 'rtl' }])
})

it('has given the other programs their texts: run npm run build', () => {
  const repository = join(process.cwd(), '..')
  for (const [path, content] of tablesOf(locales, repository)) expect(readFileSync(join(repository, path), 'utf8')).toBe(content)
})
