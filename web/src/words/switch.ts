/** Loads a language, and switches the page to it. */
import { catalogues } from './catalogues'
import type { Catalogue } from './forms'
import { type Language, setLanguage } from './words'

/** After this the page opens in the language that it has, and switches when the file arrives. */
const PATIENCE_MS = 3_000

let wanted: Language = 'en'

async function load(language: Language): Promise<void> {
  if (language !== 'en' && !catalogues.has(language)) {
    const answer = await fetch(`/assets/words-${language}.json`)
    if (!answer.ok) throw new Error(`load ${language}: ${answer.status}`)
    catalogues.set(language, await answer.json() as Catalogue)
  }
  if (wanted === language) setLanguage(language)
}

/** Resolves with false if the language's file cannot be loaded. The page then keeps its language and direction. */
export function switchLanguage(next: Language): Promise<boolean> {
  wanted = next
  const impatient = new Promise<boolean>((resolve) => { setTimeout(resolve, PATIENCE_MS, true) })
  return Promise.race([load(next).then(() => true, () => false), impatient])
}
