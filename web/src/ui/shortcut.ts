/** Matches keyboard shortcuts on any layout. */
import { isComposing } from './composing'

export const isMac = () => navigator.userAgent.includes('Mac')

export function isTyping({ target }: KeyboardEvent): boolean {
  return target instanceof HTMLElement && target.closest('input, textarea, [contenteditable]') !== null
}

const isLatinLetter = (key: string) => /^[a-z]$/iu.test(key)
const isCharacter = (key: string) => [...key].length === 1 || key === 'Dead'

/** Whether AltGr, or Option in a field on a Mac, types a character. */
function typesWithAlt(event: KeyboardEvent): boolean {
  if (!isCharacter(event.key)) return false
  return isMac() ? event.altKey && isTyping(event) : event.getModifierState('AltGraph') && !isLatinLetter(event.key)
}

/** Returns the name of a key in lower case. One without a Latin letter has the letter of its place on a US keyboard. */
export function keyName({ key = '', code = '', shiftKey }: Partial<Pick<KeyboardEvent, 'key' | 'code' | 'shiftKey'>>): string {
  if (key === '؟') return '?'
  const isOwnSign = /^[ -~]$/u.test(key) && shiftKey !== true // Dvorak and AZERTY have signs in the places of letters
  const keepsName = isLatinLetter(key) || isOwnSign || key === '?'
  return (!keepsName && code.startsWith('Key') ? code.slice('Key'.length) : key).toLowerCase()
}

/** Whether an event is a shortcut such as `Alt+Shift+C`. Ctrl stands for Command too. A sign may need Shift on the user's layout. */
export function isShortcut(event: KeyboardEvent, shortcut: string): boolean {
  const parts = shortcut.toLowerCase().split('+')
  const name = parts.at(-1) ?? ''
  if (keyName(event) !== name || isComposing(event) || typesWithAlt(event)) return false
  const matchesShift = /^\W$/u.test(name) || event.shiftKey === parts.includes('shift')
  const hasControl = event.ctrlKey || event.metaKey
  return matchesShift && hasControl === parts.includes('ctrl') && event.altKey === parts.includes('alt')
}

/** Returns the value of the shortcut that an event is. */
export function findShortcut<T>(event: KeyboardEvent, table: Readonly<Record<string, T>>): T | undefined {
  return Object.entries(table).find(([shortcut]) => isShortcut(event, shortcut))?.[1]
}
