/** Lets tests call `setLanguage` at once. A catalogue is compiled when it is first read. */
import { join } from 'node:path'
import { languages } from 'virtual:words'
import { catalogueOf, readLocales } from '../words/build/locales'
import { catalogues } from '../words/catalogues'
import type { Catalogue } from '../words/forms'

for (const language of Object.keys(languages).filter((each) => each !== 'en')) {
  let compiled: Catalogue | undefined
  const read = () => (compiled ??= catalogueOf(readLocales(join(process.cwd(), 'locales')), language))
  catalogues.set(language, { get texts() { return read().texts }, get sentences() { return read().sentences } })
}
