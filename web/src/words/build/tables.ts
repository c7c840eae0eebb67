/** Makes the tables of the programs that cannot load the page's texts: the desktop's, Android's resources, and the words of saved chats and mini apps. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Forms } from '../forms.ts'
import { appTables } from './apps.ts'
import { type Locales, pathOf, textsOf } from './locales.ts'
import { savedTables } from './saved.ts'

const asPlural = (forms: Forms) => (typeof forms === 'string' ? { other: forms } : forms)

/** Returns JSON with a line for each text: language, English, plural form. */
function desktopTable(locales: Locales): string {
  const linesOf = (language: string) =>
    Object.entries(textsOf(locales, language, 'desktop')).map(([key, forms]) => `    ${JSON.stringify(key)}: ${JSON.stringify(asPlural(forms))}`)
  const languages = [...locales.messages.keys()].map((language) => `  "${language}": {\n${linesOf(language).join(',\n')}\n  }`)
  return `{\n${languages.join(',\n')}\n}\n`
}

const ANDROID_NUMBER = '%1$d'
const XML_ESCAPES: Record<string, string> = { '&': '&amp;', '<': '&lt;', '"': '\\"', "'": "\\'", '\\': '\\\\' }

/** Translates the app's English resources. Android itself falls back to them. */
function androidResources(english: string, locales: Locales, language: string): string {
  const texts = textsOf(locales, language, 'android')
  const lines = [...english.matchAll(/<string name="(\w+)">(.*)<\/string>/gu)].flatMap(([, name, text = '']) => {
    const forms = texts[text.replace(ANDROID_NUMBER, '{n}')]
    if (forms === undefined) return []
    if (typeof forms !== 'string') throw new Error(`${pathOf(locales, language)}: "${text}": Android's texts take no plural`)
    const escaped = forms.replace(/[&<"'\\]/gu, (sign) => XML_ESCAPES[sign] ?? sign)
    return `  <string name="${name}">${escaped.replace('{n}', () => ANDROID_NUMBER)}</string>\n`
  })
  return `<?xml version="1.0" encoding="utf-8"?>\n<!-- Generated from web/locales. -->\n<resources>\n${lines.join('')}</resources>\n`
}

const androidFolder = (language: string) => (language.includes('-') ? `values-b+${language.replaceAll('-', '+')}` : `values-${language}`)

/** Returns the contents of the generated files, by their paths in the repository. */
export function tablesOf(locales: Locales, repository: string): Map<string, string> {
  const english = readFileSync(join(repository, 'android/res/values/strings.xml'), 'utf8')
  const tables = new Map([['internal/platform/desktop/words.json', desktopTable(locales)], ...savedTables(locales, repository), ...appTables(locales, repository)])
  for (const language of locales.messages.keys()) {
    if (language !== 'en') tables.set(`android/res/${androidFolder(language)}/strings.xml`, androidResources(english, locales, language))
  }
  return tables
}
