/** The worker's few texts. They are in the browser's language, unless the page has stored the user's choice. */
import { languages, workerTexts } from 'virtual:words'
import type { Translate } from '../notifications/quote'
import { isolate } from '../text/direction'
import { selectForm } from '../words/forms'
import { matchLanguage } from '../words/match'

export const language = () => matchLanguage(navigator.languages, Object.keys(languages))

export const directionOf = (code: string | undefined) => languages[code ?? '']?.direction ?? 'ltr'

export function translator(chosen?: string): { lang: string; t: Translate } {
  const lang = chosen !== undefined && Object.hasOwn(languages, chosen) ? chosen : language()
  const format = (value: string | number) => (typeof value === 'number' ? value.toLocaleString(lang) : isolate(value, directionOf(lang)))
  const t: Translate = (text, values = {}) => {
    const source = workerTexts[lang]?.[text] === undefined ? 'en' : lang
    const template = selectForm(workerTexts[source]?.[text] ?? text, values, new Intl.PluralRules(source))
    return template.replace(/\{(\w+)\}/gu, (place, name: string) => format(values[name] ?? place))
  }
  return { lang, t }
}

export const say: Translate = (text) => translator().t(text)
