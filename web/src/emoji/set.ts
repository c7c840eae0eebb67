/** All emoji, with their names in the page's language. They are loaded when somebody first looks for one. */
import { useEffect, useSyncExternalStore } from 'react'
import { currentLanguage, type Language, t } from '../words/words'
import { COMMON } from './common'
import type { EmojiRow, NameRows } from './rows'

export interface Emoji {
  emoji: string
  /** As emojibase numbers them. */
  group: number
  name: string
  /** Further words that find it, and all its English ones. */
  keywords: string
  /** What stands for it between colons. The first one is shown. */
  codes: readonly string[]
  /** From light to dark; none if it has no skin. */
  skins: readonly string[]
}

export interface EmojiSet {
  /** Unless it is whole, the set has only the common emoji. */
  state: 'loading' | 'failed' | 'whole'
  all: readonly Emoji[]
}

const common = [...COMMON].map(([emoji, codes]): Emoji => ({ emoji, group: 0, name: codes[0] ?? '', keywords: '', codes, skins: [] }))
const LOADING: EmojiSet = { state: 'loading', all: common }

const sets = new Map<Language, EmojiSet>()
const listeners = new Set<() => void>()

const split = (list: string) => (list === '' ? [] : list.split(' '))

/** Names the flag of a country, as the browser names the country. */
function flagName(emoji: string, language: Language): string | undefined {
  if (!/^\p{Regional_Indicator}{2}$/u.test(emoji)) return undefined
  const region = Array.from(emoji, (half) => String.fromCodePoint((half.codePointAt(0) ?? 0) - 0x1f1e6 + 0x41)).join('')
  return t('Flag: {country}', { country: new Intl.DisplayNames(language, { type: 'region' }).of(region) ?? region })
}

/** Puts the English rows and the names of another language together. */
export function emojiOf(rows: readonly EmojiRow[], language: Language, names: NameRows = {}): Emoji[] {
  return rows.map(([emoji, group, , english, keywords, codes, skins]) => ({
    emoji, group, skins: split(skins),
    name: language === 'en' ? english : names[emoji]?.[0] ?? flagName(emoji, language) ?? english,
    keywords: `${names[emoji]?.[1] ?? ''} ${english} ${keywords}`,
    codes: [...new Set([...COMMON.get(emoji) ?? [], ...split(codes)])],
  }))
}

/** Every system that runs this page draws the emoji of this version. */
const DRAWN_EVERYWHERE = 12

/** Leaves out what this system would draw as a box or in pieces: that is not as wide as an emoji. */
function drawable(rows: readonly EmojiRow[]): readonly EmojiRow[] {
  const pen = document.createElement('canvas').getContext('2d')
  if (pen === null) return rows
  pen.font = "20px 'Noto Color Emoji', 'Apple Color Emoji', 'Segoe UI Emoji', sans-serif"
  const { width } = pen.measureText('😀')
  return rows.filter(([emoji, , version]) => version <= DRAWN_EVERYWHERE || Math.abs(pen.measureText(emoji).width - width) < width / 5)
}

async function fetchFile<T>(language: Language): Promise<T> {
  const answer = await fetch(`/assets/emoji-${language}.json`)
  if (!answer.ok) throw new Error(`load emoji: ${answer.status}`)
  return await answer.json() as T
}

async function load(language: Language): Promise<void> {
  const put = (set: EmojiSet) => {
    sets.set(language, set)
    for (const listener of listeners) listener()
  }
  put(LOADING)
  try {
    const [rows, names] = await Promise.all([fetchFile<EmojiRow[]>('en'), language === 'en' ? undefined : fetchFile<NameRows>(language)])
    put({ state: 'whole', all: emojiOf(drawable(rows), language, names) })
  } catch {
    put({ state: 'failed', all: common })
  }
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Returns the emoji that are there now. */
export const emojiSet = () => sets.get(currentLanguage()) ?? LOADING

/** Returns the emoji, and loads all of them once they are wanted. After a failure it tries again the next time. */
export function useEmojiSet(wanted = true): EmojiSet {
  const language = currentLanguage()
  useEffect(() => {
    if (wanted && (sets.get(language)?.state ?? 'failed') === 'failed') void load(language)
  }, [wanted, language])
  return useSyncExternalStore(subscribe, emojiSet)
}
