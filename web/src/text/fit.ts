/**
 * How well something that was typed fits a name or a title. The node has the same rule in internal/text/tokenize: both read its letters.json,
 * and are tested with its testdata/fits.json.
 */
import letters from '../../../internal/text/tokenize/letters.json'

/** The fits, from the worst to the best. */
export const FITS = ['unfit', 'inside', 'begins', 'folded', 'caseless', 'exact'] as const
export type Fit = (typeof FITS)[number]

const SAME: Record<string, string | undefined> = letters.same
const SPELLED: Record<string, string | undefined> = letters.spelled

/** Apostrophes, hyphens and half spaces: people write them in several ways, leave them out, or type a space. */
const JOINTS = new RegExp(`[\\p{Pd}${letters.joints}]`, 'gu')
const BREAKS = /[ ']/gu
/** Accents, vowel points and invisible signs. The marks of kana and the tags of flags stay. */
const IGNORED = /(?![\u3099\u309A\u{E0020}-\u{E007F}])(?:(?=\p{M})[\p{sc=Zinh}\p{sc=Cyrl}\p{sc=Hebr}\p{sc=Arab}\p{sc=Syrc}\p{VS}]|[\p{Cf}\p{Emoji_Modifier}\u0640])/gu
const UNSPACED = ['Hani', 'Hira', 'Kana', 'Hang', 'Bopo', 'Yiii', 'Thai', 'Laoo', 'Khmr', 'Mymr', 'Lana', 'Tale', 'Talu', 'Tavt', 'Java', 'Bali']

/** The pattern for a character of a word, in a script that has spaces between words. */
export const IN_WORD = `(?!\\uFE0F|\\u20E3|[ー${UNSPACED.map((script) => `\\p{sc=${script}}`).join('')}])[\\p{L}\\p{M}\\p{N}]`
const WITHIN_WORD = new RegExp(`(?<=${IN_WORD})${IN_WORD}`, 'uy')

const caseless = (text: string) => text.toLowerCase().toUpperCase().toLowerCase()

/** Each script has its digits in order, from zero. */
function digit(sign: string): string {
  const code = sign.codePointAt(0) ?? 0
  let zero = code
  while (/\p{Nd}/u.test(String.fromCodePoint(zero - 1))) zero -= 1
  return String((code - zero) % 10)
}

/** Returns a text as it is compared. Hangul syllables are taken apart: they change while they are typed. */
function fold(text: string): string {
  return text
    .replace(JOINTS, "'")
    .replaceAll('เเ', 'แ').replaceAll('ເເ', 'ແ')
    .normalize('NFKD')
    .replace(/(\u0E4D|\u0ECD)([\u0E48-\u0E4B\u0EC8-\u0ECB])/gu, '$2$1')
    .replace(/и\u0306/giu, 'й')
    .replace(JOINTS, "'")
    .replace(IGNORED, '')
    .replace(/\s/gu, ' ')
    .replace(/\p{Nd}/gu, digit)
    .replace(/[ぁ-ゖゝ]/gu, (kana) => String.fromCodePoint((kana.codePointAt(0) ?? 0) + 0x60))
    .replace(/[\p{L}\p{M}]/gu, (letter) => SAME[caseless(letter)] ?? caseless(letter))
    .normalize('NFC')
    .replace(/\p{sc=Hang}/gu, (syllable) => syllable.normalize('NFD'))
}

/** Returns a text folded as it is, and with "ue" for "ü" and the like. */
export function spellings(text: string): string[] {
  return [...new Set([text, text.replace(/\p{L}/gu, (letter) => SPELLED[letter.toLowerCase()] ?? letter)])].map(fold)
}

function foldedFit(typed: string, name: string): Fit {
  const wanted = typed.replace(BREAKS, '')
  if (wanted === '') return 'unfit'
  if (wanted === name.replace(BREAKS, '')) return 'folded'
  for (const { index } of name.matchAll(/[^ ']/gu)) {
    WITHIN_WORD.lastIndex = index
    if (!WITHIN_WORD.test(name) && name.slice(index).replace(BREAKS, '').startsWith(wanted)) return 'begins'
  }
  return name.includes(typed) ? 'inside' : 'unfit'
}

/** Returns the place of a fit in FITS. */
export function fitOf(words: string, whole: string): number {
  const [typed, name] = [words.trim().normalize('NFC'), whole.trim().normalize('NFC')]
  if (typed === '') return FITS.indexOf('unfit')
  if (typed === name) return FITS.indexOf('exact')
  if (caseless(typed) === caseless(name) && typed.includes('ı') === name.includes('ı')) return FITS.indexOf('caseless')
  return Math.max(...spellings(typed).flatMap((one) => spellings(name).map((other) => FITS.indexOf(foldedFit(one, other)))))
}

/** Returns those whose names fit at least so well, the best first; all of them if nothing was typed. */
export function fitting<T>(all: readonly T[], typed: string, least: Fit, nameOf: (one: T) => string): T[] {
  if (typed.trim() === '') return [...all]
  return all
    .map((one) => ({ one, fit: fitOf(typed, nameOf(one)) }))
    .filter(({ fit }) => fit >= FITS.indexOf(least))
    .sort((a, b) => b.fit - a.fit)
    .map(({ one }) => one)
}
