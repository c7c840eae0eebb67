import { storedTheme, type Theme } from './storage'

/** Sets the theme on the root element. Without it, the style sheet follows the system. */
export function applyTheme(theme: Theme): void {
  if (theme === 'system') delete document.documentElement.dataset['theme']
  else document.documentElement.dataset['theme'] = theme
}

export function chooseTheme(theme: Theme): void {
  storedTheme.set(theme)
  applyTheme(theme)
}
