/** The worker's few texts, in the browser's language: it cannot read which one the user chose in the page. */
import { languages, workerTexts } from 'virtual:words'
import type english from '../../locales/en.json'
import { matchLanguage } from '../words/match'

export const language = () => matchLanguage(navigator.languages, Object.keys(languages))

export const directionOf = (code: string | undefined) => languages[code ?? '']?.direction ?? 'ltr'

export const say = (text: keyof typeof english): string => workerTexts[language()]?.[text] ?? text
