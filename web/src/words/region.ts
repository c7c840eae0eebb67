/** Chooses the locales for `Intl`, so that dates and numbers follow the user's region in any language. */
import { isVariantOf } from './match'

interface IntlLocales {
  /** For what has words of the language: dates, durations and lists. */
  words: string
  /** For bare numbers. */
  numbers: string
}

/** Reports whether the browser has formats for a tag's region. It has them for en-DE, but not for en-BR. */
const hasRegionalFormats = (tag: string) => new Intl.Locale(new Intl.NumberFormat(tag).resolvedOptions().locale).region !== undefined

function putsDayFirst(tag: string): boolean {
  const order = new Intl.DateTimeFormat(tag).formatToParts(0).map(({ type }) => type)
  return order.indexOf('day') < order.indexOf('month')
}

/** Returns the user's own variant of a language, such as en-GB. Browsers append en-US to most lists, so that counts only in the first place. */
function listedVariant(language: string): string | undefined {
  return navigator.languages?.find((tag, at) => tag.includes('-') && isVariantOf(tag, language) && (tag !== 'en-US' || at === 0))
}

export function localesOf(language: string): IntlLocales {
  const listed = listedVariant(language)
  if (listed !== undefined) return { words: listed, numbers: listed }
  const { locale: own, hourCycle } = new Intl.DateTimeFormat(undefined, { hour: 'numeric' }).resolvedOptions()
  const inRegion = (region: string | undefined) => new Intl.Locale(language, { region, hourCycle }).toString()
  const combined = inRegion(new Intl.Locale(own).maximize().region)
  if (hasRegionalFormats(combined)) return { words: combined, numbers: combined }
  const { numberingSystem } = new Intl.NumberFormat(language).resolvedOptions()
  const needsWorldEnglish = language === 'en' && putsDayFirst(own) // plain English is that of the United States
  return {
    words: needsWorldEnglish ? inRegion('001') : combined,
    numbers: new Intl.Locale(own, { numberingSystem }).toString(),
  }
}
