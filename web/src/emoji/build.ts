/** Makes the page's emoji files from emojibase and Unicode's CLDR. It runs in the build, not in the page. */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import type { EmojiRow, NameRows } from './rows.ts'

interface Source {
  emoji: string
  hexcode: string
  label: string
  version: number
  tags?: string[]
  group?: number
  order?: number
  skins?: { emoji: string; tone: number | number[] }[]
}

const read = createRequire(import.meta.url)

/** Skin tones and kinds of hair, which are only parts of emoji. */
const COMPONENTS = 2

const sources = (language: string) => (read(`emojibase-data/${language}/data.json`) as Source[])
  .filter(({ group }) => group !== undefined && group !== COMPONENTS)
  .toSorted((a, b) => (a.order ?? 0) - (b.order ?? 0))

/** An emoji as keyboards type it. emojibase adds a selector that they leave out, and the same reaction would count apart. */
const typed = ({ emoji }: Source) => emoji.replace(/^(\p{Emoji_Presentation})\uFE0F$/u, '$1')

const keywords = (name: string, tags: readonly string[] = []) => tags.filter((tag) => !name.toLowerCase().split(' ').includes(tag.toLowerCase())).join(' ')

export function emojiRows(): EmojiRow[] {
  const codes = ['github', 'emojibase'].map((kind) => read(`emojibase-data/en/shortcodes/${kind}.json`) as Record<string, string | string[]>)
  return sources('en').map((source) => [
    typed(source), source.group ?? 0, source.version, source.label, keywords(source.label, source.tags),
    [...new Set(codes.flatMap((kind) => kind[source.hexcode] ?? []))].join(' '),
    (source.skins ?? []).filter(({ tone }) => typeof tone === 'number').map(({ emoji }) => emoji).join(' '),
  ])
}

const hasFile = (library: string, path: string) => existsSync(join(dirname(read.resolve(`${library}/package.json`)), path))

const emojibaseNames = (language: string): NameRows => Object.fromEntries(sources(language).map((source) => [typed(source), [source.label, keywords(source.label, source.tags)]]))

/** CLDR names a sequence such as a family by its parts, and the page names the flags. */
function cldrNames(language: string): NameRows {
  type Annotations = Record<string, { tts?: string[]; default?: string[] }>
  const { annotations } = (read(`cldr-annotations-full/annotations/${language}/annotations.json`) as { annotations: { annotations: Annotations } }).annotations
  const comma = new Intl.Locale(language).maximize().script === 'Arab' ? '، ' : ', '
  return Object.fromEntries(sources('en').flatMap((source) => {
    const bare = source.emoji.replaceAll('\uFE0F', '')
    const parts = (bare in annotations ? [bare] : bare.split('\u200D')).flatMap((part) => annotations[part] ?? [])
    const name = parts.flatMap((part) => part.tts ?? []).join(comma)
    return name === '' ? [] : [[typed(source), [name, keywords(name, parts.flatMap((part) => part.default ?? []))]]]
  }))
}

/** Returns the names of emoji in a language: emojibase's, or else CLDR's, which has more languages. */
export function namesIn(language: string): NameRows {
  const base = language === 'zh-Hans' ? 'zh' : language
  if (hasFile('emojibase-data', `${base.toLowerCase()}/data.json`)) return emojibaseNames(base.toLowerCase())
  return hasFile('cldr-annotations-full', `annotations/${base}/annotations.json`) ? cldrNames(base) : {}
}

/** Returns the files by their paths in the page. */
export const emojiFiles = (languages: Iterable<string>) => [...languages]
  .map((language) => [`assets/emoji-${language}.json`, () => JSON.stringify(language === 'en' ? emojiRows() : namesIn(language))] as const)
