/**
 * Translates what the node says. Beside each English text, the node sends its sentences as codes and values
 * (../../../words.go). A code is a key of web/locales; ../../words_test.go compares the keys with the Go source.
 */
import type { Join, NodeSentence, NodeValue, Problem } from '../api/types'
import { sizeText } from '../files/size'
import { harmlessLine } from '../text/harmless'
import { formatList, formatNumber, fullTime } from '../text/time'
import { catalogues } from './catalogues'
import type { Texts } from './forms'
import { currentLanguage, formOf, inSentence } from './words'

type Coded = readonly NodeSentence[] | null | undefined

/** A value in a translation, or a command, flag or address. A number of the type `plain` is typed or looked up, and keeps its digits. */
const PLACE = /\{n?(\d)(?::(\w+))?\}|-{0,2}[A-Za-z\d](?:(?:(?!\{n?\d)[ -'*-~])*[\w#])?/gu

/** The code under which a language has its full stop. */
const WITH_STOP = '{sentence}.'

function translateValue(value: NodeValue, type: string | undefined, texts: Texts): string {
  if (value.time !== undefined) return fullTime(value.time)
  if (value.bytes !== undefined) return sizeText(value.bytes)
  if (value.list) return formatList(value.list.map(harmlessLine))
  if (value.words) return translate(value.words, texts)
  return value.number !== undefined && type !== 'plain' ? formatNumber(value.number) : inSentence(harmlessLine(value.text))
}

function translateSentence({ code, values }: NodeSentence, texts: Texts): string {
  const numbers = Object.fromEntries((values ?? []).map((value, at) => [`n${at + 1}`, value.number]))
  const forms = Object.hasOwn(texts, code) ? texts[code] : undefined
  return formOf(forms ?? harmlessLine(code), numbers).replace(PLACE, (latin, position?: string, type?: string) => {
    const value = values?.[Number(position) - 1]
    return value === undefined ? inSentence(latin) : translateValue(value, type, texts)
  })
}

/** Ends a translated sentence with the language's full stop. */
export function withStop(sentence: string): string {
  const forms = catalogues.get(currentLanguage())?.sentences[WITH_STOP] ?? WITH_STOP
  return formOf(forms, {}).replace('{sentence}', () => sentence)
}

function translate(coded: readonly NodeSentence[], texts: Texts): string {
  const translated = coded.map((sentence) => {
    const text = translateSentence(sentence, texts)
    return sentence.stop === true ? withStop(text) : text
  })
  return translated.join(' ')
}

/** Returns a text of the node in the page's language. A sentence without a translation stays English, and a text without codes as it is. */
export function fromNode(english: string, coded: Coded): string {
  if (!coded) return english
  const texts = catalogues.get(currentLanguage())?.sentences
  return texts === undefined ? english : translate(coded, texts)
}

export const titleOf = (problem: Problem) => fromNode(problem.title, problem.coded_title)

export const detailOf = (problem: Problem) => fromNode(problem.detail, problem.coded_detail)

/** Returns the title with a full stop. */
export const headingOf = (problem: Problem) => withStop(titleOf(problem))

/** Returns the title and the detail as one text. */
export const problemText = (problem: Problem) => `${headingOf(problem)} ${detailOf(problem)}`

/** Returns whom a join waits for, such as "2 of Ann, Bo, Cy". */
export const awaitedBy = (join: Join) => fromNode(harmlessLine(join.waits_for ?? ''), join.coded_waits_for)
