/** Makes the words of the mini apps that come with DeMes, and the sums by which archive/own.go recognises those apps. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { infoOf, type Locales, pathOf, textsOf } from './locales.ts'
import { sumOf, withSums } from './sums.ts'

const FOLDER = 'internal/feature/miniapp/archive'

function wordsScript(locales: Locales): string {
  const languages = [...locales.messages.keys()].map((language) => {
    const texts = textsOf(locales, language, 'app')
    const plural = Object.keys(texts).find((key) => typeof texts[key] !== 'string')
    if (plural !== undefined) throw new Error(`${pathOf(locales, language)}: "${plural}": the texts of mini apps take no plural`)
    return [language, { direction: infoOf(language).direction, texts }]
  })
  return `// Generated from web/locales.\nexport const languages = ${JSON.stringify(Object.fromEntries(languages), null, 1)}\n`
}

/** Returns the names that go:embed takes from a folder. */
const namesIn = (folder: string) => readdirSync(folder).filter((name) => !/^[._]/u.test(name))

function sumOfApp(own: string, app: string, words: string): string {
  const filesIn = (folder: string) => namesIn(join(own, folder)).map((name): [string, Buffer] => [name, readFileSync(join(own, folder, name))])
  const files = new Map([...filesIn(app), ...filesIn('common'), ['words.js', Buffer.from(words)]])
  const sorted = [...files].sort(([a], [b]) => (a < b ? -1 : 1))
  return sumOf(Buffer.concat(sorted.flatMap(([name, content]) => [Buffer.from(`${name}\0${content.length}\0`), content])))
}

/** Returns the generated files, by their paths in the repository. */
export function appTables(locales: Locales, repository: string): [string, string][] {
  const own = join(repository, FOLDER, 'own')
  const words = wordsScript(locales)
  const apps = namesIn(own).filter((name) => name !== 'common').sort()
  const sums = withSums(join(repository, FOLDER, 'own.sums'), apps.map((app) => [app, sumOfApp(own, app, words)]))
  return [[`${FOLDER}/own/common/words.js`, words], [`${FOLDER}/own.sums`, sums]]
}
