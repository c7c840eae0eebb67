/** Gives the build its texts from web/locales. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Plugin } from 'vite'
import { catalogueOf, infoOf, type Locales, readLocales, textsOf } from './locales.ts'
import { tablesOf } from './tables.ts'

const MODULE = 'virtual:words'

/** Returns the source of the module that ../virtual.d.ts declares. */
function sourceOf(locales: Locales): string {
  const byLanguage = (make: (language: string) => unknown) => Object.fromEntries([...locales.messages.keys()].map((language) => [language, make(language)]))
  const isReworded = ([key]: [string, unknown]) => locales.messages.get('en')?.[key] !== key
  const inAllLanguages = (key: string) => [...locales.messages.values()].flatMap((messages) => messages[key] ?? [])
  const exported = {
    languages: byLanguage(infoOf),
    english: Object.fromEntries(Object.entries(textsOf(locales, 'en', 'page')).filter(isReworded)),
    appNames: Object.fromEntries(['Checklist', 'Four in a row'].map((key) => [key, inAllLanguages(key)])),
    workerTexts: byLanguage((language) => textsOf(locales, language, 'worker')),
  }
  return Object.entries(exported).map(([name, value]) => `export const ${name} = ${JSON.stringify(value)}`).join('\n')
}

/** Every script that translates needs this. `root` is the folder web. */
export const wordsModule = (root: string): Plugin => ({
  name: 'words-module',
  resolveId: (id) => (id === MODULE ? `\0${MODULE}` : null),
  load: (id) => (id === `\0${MODULE}` ? sourceOf(readLocales(join(root, 'locales'))) : null),
})

/** Writes the file that the page loads for each other language, and the tables of the other programs. */
export const writeWords = (root: string): Plugin => ({
  name: 'words',
  generateBundle() {
    const locales = readLocales(join(root, 'locales'))
    for (const language of locales.messages.keys()) {
      if (language !== 'en') this.emitFile({ type: 'asset', fileName: `assets/words-${language}.json`, source: JSON.stringify(catalogueOf(locales, language)) })
    }
    for (const [path, content] of tablesOf(locales, dirname(root))) {
      mkdirSync(dirname(join(dirname(root), path)), { recursive: true })
      writeFileSync(join(dirname(root), path), content)
    }
  },
  configureServer(server) {
    server.middlewares.use((request, answer, next) => {
      const language = /^\/assets\/words-([\w-]+)\.json$/u.exec(request.url ?? '')?.[1]
      if (language === undefined) return next()
      answer.end(JSON.stringify(catalogueOf(readLocales(join(root, 'locales')), language)))
    })
  },
})
