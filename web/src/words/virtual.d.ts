/** Made from web/locales by build/plugin.ts. */
declare module 'virtual:words' {
  export const languages: Record<string, import('./forms').LanguageInfo>
  /** The page's English texts that differ from their keys, such as those with plural forms. */
  export const english: import('./forms').Texts
  /** The names of the built-in mini apps in every language, by their English. */
  export const appNames: Record<'Checklist' | 'Four in a row', string[]>
  /** The service worker's texts, by language. */
  export const workerTexts: Record<string, import('./forms').Texts>
}
