/** Finds the direction in which a text is written, and keeps texts of opposite directions from reordering each other. */

export type Direction = 'ltr' | 'rtl'

/** The blocks of Unicode whose letters run from right to left. JavaScript has no name for this property. */
const RTL_BLOCKS = '[\\u0590-\\u08FF\\uFB1D-\\uFDFF\\uFE70-\\uFEFC\\u{10800}-\\u{10FFF}\\u{1E800}-\\u{1EFFF}]'
const RTL = `(?=\\p{L})${RTL_BLOCKS}|\\u200F|\\u061C`
const LTR = `(?!${RTL_BLOCKS}|\\p{Extended_Pictographic})\\p{L}|\\u200E`
const STRONG = { rtl: new RegExp(RTL, 'u'), ltr: new RegExp(LTR, 'u') }

/** What is written the same in every language: mentions, links, addresses, file names, `code` and names of emoji. */
const FOREIGN = [
  "@[\\p{L}\\p{M}\\p{N}_.'\\u00A0\\u200C-]+", '[a-zA-Z]{1,16}://\\S+', '[a-zA-Z\\d][\\w+:-]{0,63}[@.][a-zA-Z][!-~]*', '`[^`\\n]{1,200}`', ':[a-z\\d_+-]{1,40}:',
].join('|')
const DECIDING = new RegExp(`${FOREIGN}|(${RTL})|(${LTR})`, 'gu')
const FIRST_STRONG = new RegExp(`(${RTL})|${LTR}`, 'u')
const FOREIGN_PARTS = new RegExp(`(${FOREIGN})`, 'u')

/** Returns the direction of the first letter of a text's own words; undefined if it has none. */
export function directionOfWords(text: string): Direction | undefined {
  for (const [, rtl, ltr] of text.matchAll(DECIDING)) {
    if (rtl !== undefined) return 'rtl'
    if (ltr !== undefined) return 'ltr'
  }
  return undefined
}

/** Returns the direction of a text. Mentions and links only decide if there is nothing else. */
export function directionOf(text: string): Direction {
  return directionOfWords(text) ?? (FIRST_STRONG.exec(text)?.[1] === undefined ? 'ltr' : 'rtl')
}

/** Splits a text into its own words, at the even places, and its mentions and links. */
export const splitForeign = (text: string) => text.split(FOREIGN_PARTS)

/** A further digit of a phone number, perhaps of its next group. */
const NEXT_DIGIT = '(?:\\)?[ \\u00A0-]?\\(?\\p{Nd})'
/** Seven or more digits after a plus, or nine from a zero on. Other rows of numbers are lists or dates, and follow the sentence. */
const PHONE_NUMBER = new RegExp(`(?<![\\p{Nd}+])(\\+\\p{Nd}${NEXT_DIGIT}{6,14}|(?:\\((?=\\p{Nd}+\\)))?[0٠۰]${NEXT_DIGIT}{8,16})(?!\\p{Nd})`, 'u')

/** Splits a text into its words, at the even places, and its phone numbers. */
export const splitPhoneNumbers = (text: string) => text.split(PHONE_NUMBER)

/** Returns `dir` for a field. If its lines differ, only the browser can give each its own direction. */
export function directionOfField(text: string): Direction | 'auto' | undefined {
  if (text === '') return undefined
  const all = new Set(text.split('\n').flatMap((line) => directionOfWords(line) ?? []))
  return all.size > 1 ? 'auto' : directionOf(text)
}

/** The `bdi` element for plain text. A text that runs the same way as what is around it stays as it is. */
export function isolate(text: string, around: Direction): string {
  if (!STRONG[around === 'rtl' ? 'ltr' : 'rtl'].test(text)) return text
  const own = text.replace(/[\u2066-\u2068][^\u2066-\u2069]*\u2069/gu, '')
  return `${directionOf(own) === 'rtl' ? '\u2067' : '\u2066'}${text}\u2069`
}
