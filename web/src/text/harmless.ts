/**
 * Makes texts from other people safe to show. Removes what a name could use to look like something else: direction overrides,
 * invisible characters and stacked accents. What its spelling needs stays: joiners, variation selectors and the tags of flags.
 */
import { t } from '../words/words'
import { graphemes } from './graphemes'

export { harmlessText } from './controls'

/** Longer names are cut. */
const NAME_LIMIT = 40
/** So much of the end of a long file name is shown. */
const FILE_END = 12

/** More accents than this on one letter, or one mark more often, cover the lines above and below. */
const ACCENTS_LIMIT = 2
/** Burmese and Tibetan put so many different marks on one letter. */
const MARKS_LIMIT = 6

// Direction marks, embeddings, overrides and isolates: they can reorder the text around them.
const DIRECTION = /[\u061C\u200E\u200F\u202A-\u202E\u2066-\u2069]/gu
// Invisible characters that no script spells with.
// oxlint-disable-next-line no-misleading-character-class
const INVISIBLE = /[\u00AD\u034F\u115F\u1160\u17B4\u17B5\u200B\u2060-\u2065\u206A-\u206F\u3164\uFEFF\uFFA0\uFFF9-\uFFFB]/gu
// Tags spell the region of a flag. Anywhere else they hide text.
const TAGS = /(\u{1F3F4}[\u{E0061}-\u{E007A}]{5}\u{E007F})|[\u{E0000}-\u{E00FF}]/gu
const VISIBLE = /[^\s\p{Default_Ignorable_Code_Point}\p{Cf}\p{Mn}\p{Me}\u2800]/u
const ACCENT = '[\\u0300-\\u036F\\u0483-\\u0489\\u1AB0-\\u1AFF\\u1DC0-\\u1DFF\\u20D0-\\u20FF\\uFE20-\\uFE2F]'
const STACKS = [`(${ACCENT}{${ACCENTS_LIMIT}})\\p{M}+`, `((\\p{M})\\2{${ACCENTS_LIMIT - 1}})\\2+`, `((?:\\p{M}[\\u200C\\u200D]*){${MARKS_LIMIT}})[\\p{M}\\u200C\\u200D]+`]
  .map((pattern) => new RegExp(pattern, 'gu'))

const withoutStacks = (text: string) => STACKS.reduce((rest, stack) => rest.replace(stack, '$1'), text)

/** Returns a line of text that is safe to show. It is empty if nothing of it could be seen. */
export function harmlessLine(text: string): string {
  const plain = text
    .replace(DIRECTION, '')
    .replace(/[\p{Cc}\u2028\u2029]/gu, ' ')
    .replace(INVISIBLE, '')
    .replace(TAGS, '$1')
    .replace(/\P{sc=Han}+/gu, (part) => part.normalize('NFC')) // NFC would replace the variants of Han characters
    .replace(/\s[\s\u2800\p{Default_Ignorable_Code_Point}]*[\s\u2800]|\u2800{2,}/gu, ' ')
  return VISIBLE.test(plain) ? withoutStacks(plain).trim() : ''
}

/** Returns a name that is safe to show; never empty. */
export function harmlessName(name: string): string {
  const plain = harmlessLine(name)
  if (plain === '') return t('No name')
  const letters = plain.length <= NAME_LIMIT ? [] : graphemes(plain)
  return letters.length <= NAME_LIMIT ? plain : letters.slice(0, NAME_LIMIT - 1).join('').trimEnd() + '…'
}

/** Returns the name of a file. A long one is cut in the middle: its end says what kind of file it is. */
export function harmlessFileName(name: string): string {
  const letters = graphemes(harmlessLine(name))
  if (letters.length <= NAME_LIMIT) return harmlessName(name)
  return `${letters.slice(0, NAME_LIMIT - FILE_END - 1).join('')}…${letters.slice(-FILE_END).join('')}`
}

/** Longer reactions are cut. The node allows more than one emoji. */
const EMOJI_LIMIT = 4

/** Returns a reaction that is safe to show. */
export function harmlessEmoji(emoji: string): string {
  const plain = withoutStacks(emoji.replace(DIRECTION, '').replace(/[\p{Cc}\u2028\u2029]/gu, ''))
  return graphemes(plain).slice(0, EMOJI_LIMIT).join('')
}
