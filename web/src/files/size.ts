import { t } from '../words/words'

/** Larger files are sent only after the page has named their size. */
export const LARGE = 100_000_000
/** The node rejects larger files. */
export const LARGEST = 2 * 1024 ** 3
/** Files up to this size reach everybody by themselves, so showing them costs nothing more. */
export const SMALL = 5 * 1024 ** 2

/** Returns a size in words, such as "1.2 MB". */
export function sizeText(bytes: number): string {
  if (bytes >= 1e9) return t('{n} GB', { n: Math.round(bytes / 1e8) / 10 })
  if (bytes >= 1e6) return t('{n} MB', { n: Math.round(bytes / 1e5) / 10 })
  return t('{n} KB', { n: Math.max(Math.sign(bytes), Math.round(bytes / 1e3)) })
}
