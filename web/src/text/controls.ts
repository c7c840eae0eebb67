/** Removes direction overrides and control characters from a text, but keeps line breaks. */
export function harmlessText(text: string): string {
  return text.replace(/[\u202A-\u202E]/gu, '').replace(/[^\P{Cc}\n\t]/gu, '')
}
