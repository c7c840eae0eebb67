import { afterEach, expect, it, vi } from 'vitest'
import { isShortcut } from './shortcut'

afterEach(() => vi.restoreAllMocks())

function press(init: KeyboardEventInit, tag = 'textarea') {
  const event = new KeyboardEvent('keydown', init)
  event.getModifierState = (name) => name === 'AltGraph' && init.modifierAltGraph === true
  document.createElement(tag).dispatchEvent(event)
  return event
}

it.each<[string, string, KeyboardEventInit, boolean]>([
  ['Persian', 'Ctrl+K', { key: 'ن', code: 'KeyK', ctrlKey: true }, true],
  ['Persian', '?', { key: '؟', code: 'Slash', shiftKey: true }, true],
  ['Russian', 'Alt+N', { key: 'т', code: 'KeyN', altKey: true }, true],
  ['German', 'Ctrl+/', { key: '/', code: 'Digit7', ctrlKey: true, shiftKey: true }, true],
  ['Dvorak', 'Ctrl+K', { key: 'k', code: 'KeyV', ctrlKey: true }, true],
  ['Dvorak', 'Ctrl+K', { key: 't', code: 'KeyK', ctrlKey: true }, false],
  ['French', 'Alt+M', { key: ',', code: 'KeyM', altKey: true }, false],
  ['Polish', 'Alt+N', { key: 'ń', code: 'KeyN', altKey: true, modifierAltGraph: true }, false],
  ['Japanese', 'Escape', { key: 'Escape', isComposing: true }, false],
  ['English', 'Ctrl+F', { key: 'F', code: 'KeyF', ctrlKey: true, shiftKey: true }, false],
])('knows the %s keys for %s (%#)', (_, shortcut, init, matches) => {
  expect(isShortcut(press(init), shortcut)).toBe(matches)
})

it.each(['ń', 'Dead'])('leaves Option to a field on a Mac, where it types %s', (key) => {
  vi.spyOn(navigator, 'userAgent', 'get').mockReturnValue('Macintosh')
  const init = { key, code: 'KeyN', altKey: true }
  expect([isShortcut(press(init), 'Alt+N'), isShortcut(press(init, 'button'), 'Alt+N')]).toEqual([false, true])
  expect(isShortcut(press({ key: 'ArrowDown', altKey: true }), 'Alt+ArrowDown')).toBe(true)
})
