/** A compiled text: one template, or one for each plural form of the value `by`, which defaults to `n`. */
export type Forms = string | (Partial<Record<Intl.LDMLPluralRule, string>> & { other: string; by?: string })

/** Compiled texts, by their English. */
export type Texts = Record<string, Forms>

/** What the page loads for a language. */
export interface Catalogue {
  texts: Texts
  /** What the node says: see fromNode.ts. */
  sentences: Texts
}

export interface LanguageInfo {
  /** In the language itself. */
  name: string
  direction: 'ltr' | 'rtl'
}

/** Returns the form of a text for its values, with their names still in it. */
export function selectForm(forms: Forms, values: Record<string, unknown>, rules: Intl.PluralRules): string {
  return typeof forms === 'string' ? forms : forms[rules.select(Number(values[forms.by ?? 'n'] ?? 0))] ?? forms.other
}
