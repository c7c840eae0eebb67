/**
 * Translates what the node says, which is always English. web/locales has each of its sentences, with {1} or {n1} where a text
 * or a number stands; ../../words_test.go compares them with the Go source. A note there may give a value a type:
 * time, size, names, list, words for words of the node, or plain for a number that is typed or looked up.
 */
import { sizeText } from '../files/size'
import { formatList, formatNumber, fullTime } from '../text/time'
import { catalogues } from './catalogues'
import type { Forms, Texts } from './forms'
import { currentLanguage, formOf, inSentence } from './words'

interface Sentence {
  pattern: RegExp
  /** How many characters are no values. */
  weight: number
  forms: Forms
}

/** The same as in ../../sentences_test.go. */
const SENTENCE_END = /(\.(?: +|$))/u
/** A value, such as a list of names, has at most so many full stops. */
const STOPS_LIMIT = 8
/** The weight of words that no sentence explains. They are rather the rest of a value, such as "Roy" after "Dr." */
const UNKNOWN = -0.001
/** The node says nothing this long, and matching would take time. */
const TEXT_LIMIT = 2_000

let learnt: Texts | undefined
let sentences: Sentence[] = []

function learn(words: Texts): void {
  learnt = words
  sentences = Object.entries(words).map(([english, forms]) => {
    const parts = english.split(/\{(n?\d)\}/u)
    const source = parts.map((part, at) => (at % 2 === 0 ? part.replace(/[$()*+.?[\\\]^{|}]/gu, '\\$&') : `(?<v${part}>${part.startsWith('n') ? '-?\\d+' : '.+'})`))
    return { pattern: new RegExp(`^${source.join('')}$`, 'su'), weight: english.replace(/\{n?\d\}/gu, '').length, forms }
  }).sort((a, b) => b.weight - a.weight)
}

/** Translates whom the node waits for: "Ann and Bo", or "2 of Ann, Bo, Cy". */
export function namesFromNode(names: string): string {
  return /^\d+ of /u.test(names) ? fromNode(names) : formatList(names.split(' and '))
}

const UNITS = new Map([['KB', 1e3], ['MB', 1e6], ['GB', 1e9]])

function sizeFromNode(size: string): string {
  const [number, unit = ''] = size.split(' ')
  return sizeText(Number(number) * (UNITS.get(unit) ?? 1))
}

function value(text: string, name: string, kind: string | undefined): string {
  if (kind === 'time') return fullTime(text)
  if (kind === 'size') return sizeFromNode(text)
  if (kind === 'names') return namesFromNode(text)
  if (kind === 'list') return formatList(text.split(', '))
  if (kind === 'words') return fromNode(text)
  return name.startsWith('n') && kind === undefined ? formatNumber(Number(text)) : inSentence(text)
}

/** A value in a translation, or a command, flag or address. */
const PLACE = /\{(n?\d)(?::(\w+))?\}|-{0,2}[A-Za-z\d](?:(?:(?!\{n?\d)[ -'*-~])*[\w#])?/gu

function filled({ pattern, forms }: Sentence, english: string): string {
  const values = pattern.exec(english)?.groups ?? {}
  const byName = Object.fromEntries(Object.entries(values).map(([group, text]) => [group.slice(1), text]))
  return formOf(forms, byName).replace(PLACE, (latin, name?: string, kind?: string) => (name === undefined ? inSentence(latin) : value(values[`v${name}`] ?? '', name, kind)))
}

/** A full stop may end a sentence or stand in a value. This takes the reading that explains the most. */
function translate(text: string): string {
  const parts = text.split(SENTENCE_END) // the stops are at the odd places
  const best: { weight: number; text: string }[] = []
  for (let from = parts.length - 1; from >= 0; from -= 2) {
    for (let to = from; to < Math.min(parts.length, from + 2 * STOPS_LIMIT); to += 2) {
      const english = parts.slice(from, to + 1).join('')
      const found = sentences.find(({ pattern }) => pattern.test(english))
      const rest = best[to + 2] ?? { weight: 0, text: '' }
      const weight = (found?.weight ?? (english === '' ? 0 : UNKNOWN)) + rest.weight
      if (to > from && (found === undefined || weight <= (best[from]?.weight ?? 0))) continue
      best[from] = { weight, text: (found === undefined ? english : filled(found, english)) + (parts[to + 1] ?? '') + rest.text }
    }
  }
  return best[0] === undefined || best[0].weight <= 0 ? inSentence(text) : best[0].text
}

/** Returns a title, a detail or other words of the node in the page's language. What is not known stays as it is. */
export function fromNode(text: string): string {
  const words = catalogues.get(currentLanguage())?.sentences
  if (words === undefined || text.length > TEXT_LIMIT) return text
  if (words !== learnt) learn(words)
  return translate(text)
}
