/**
 * Makes texts from other people safe to show. Removes what a name could use to look like something else: direction overrides,
 * invisible characters and stacked accents.
 */
import { t } from '../words/words'
import { graphemes } from './graphemes'

/** Longer names are cut. */
const NAME_LIMIT = 40
/** So much of the end of a long file name is shown. */
const FILE_END = 12

/** More combining marks than this on one letter cover the lines above and below. */
const MARKS_LIMIT = 2

// Direction marks, embeddings, overrides and isolates: they can reorder the text around them.
const DIRECTION = /[\u061C\u200E\u200F\u202A-\u202E\u2066-\u2069]/gu
// Invisible characters. U+200D is allowed, because emoji are joined with it.
// oxlint-disable-next-line no-misleading-character-class
const INVISIBLE = /[\u00AD\u034F\u115F\u1160\u17B4\u17B5\u180B-\u180F\u200B\u200C\u2060-\u2065\u206A-\u206F\u3164\uFEFF\uFFA0\uFFF9-\uFFFB\u{E0000}-\u{E0FFF}]/gu
const MARKS = new RegExp(`(\\p{M}{${MARKS_LIMIT}})\\p{M}+`, 'gu')

/** Returns a line of text that is safe to show. It can be empty. */
export function harmlessLine(text: string): string {
  return text
    .normalize('NFKC')
    .replace(DIRECTION, '')
    .replace(/[\p{Cc}\u2028\u2029]/gu, ' ')
    .replace(INVISIBLE, '')
    .replace(MARKS, '$1')
    .replace(/\s+/gu, ' ')
    .trim()
}

/** Returns a name that is safe to show; never empty. */
export function harmlessName(name: string): string {
  const plain = harmlessLine(name)
  const letters = [...plain]
  if (letters.length === 0) return t('No name')
  return letters.length <= NAME_LIMIT ? plain : letters.slice(0, NAME_LIMIT - 1).join('').trimEnd() + '…'
}

/** Returns the name of a file. A long one is cut in the middle: its end says what kind of file it is. */
export function harmlessFileName(name: string): string {
  const letters = [...harmlessLine(name)]
  if (letters.length <= NAME_LIMIT) return harmlessName(name)
  return `${letters.slice(0, NAME_LIMIT - FILE_END - 1).join('')}…${letters.slice(-FILE_END).join('')}`
}

/** Removes direction overrides and control characters from a text, but keeps line breaks. */
export function harmlessText(text: string): string {
  return text.replace(/[\u202A-\u202E]/gu, '').replace(/[^\P{Cc}\n\t]/gu, '')
}

/** Longer reactions are cut. The node allows more than one emoji. */
const EMOJI_LIMIT = 4

/** Returns a reaction that is safe to show. */
export function harmlessEmoji(emoji: string): string {
  const plain = emoji.replace(DIRECTION, '').replace(/[\p{Cc}\u2028\u2029]/gu, '').replace(MARKS, '$1')
  return graphemes(plain).slice(0, EMOJI_LIMIT).join('')
}
