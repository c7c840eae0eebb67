/** Returns a tag's language and script, such as zh-Hant for zh-TW. */
function writingOf(tag: string): string | undefined {
  try {
    const { language, script } = new Intl.Locale(tag).maximize()
    return `${language}-${script}`
  } catch {
    return undefined // a browser may report a system's malformed locale
  }
}

export const isVariantOf = (tag: string, language: string) => writingOf(tag) === writingOf(language)

/** Returns the language for the first of the user's tags that has one. An exact tag, such as pt-PT, wins over its variants. */
export function matchLanguage(wanted: readonly string[], languages: readonly string[]): string {
  const matchOf = (tag: string) => (languages.includes(tag) ? tag : languages.find((language) => isVariantOf(tag, language)))
  return wanted.map(matchOf).find((language) => language !== undefined) ?? 'en'
}
