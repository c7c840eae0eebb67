import { cleanup, fireEvent, render, screen } from '@testing-library/react'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { mouseClick } from '../testing/press'
import { DOUBLE_TAP_MS, guardDoubleTaps } from './doubleTap'

let pressed: string[] = []
const named = (name: string) => screen.getByText(name)

beforeEach(() => {
  pressed = []
  const guard = new AbortController()
  guardDoubleTaps(guard.signal)
  render(
    <div role="none" onClick={({ target }) => pressed.push((target as Element).textContent)}>
      <button type="button">Send</button><button type="button">Record</button><button type="button" data-repeats>Next</button><p>Text</p>
    </div>,
  )
  return () => guard.abort()
})
afterEach(cleanup)

function tap(name: string, timeStamp: number, clientX = 0): void {
  for (const type of ['pointerdown', 'pointerup']) {
    const event = new PointerEvent(type, { bubbles: true, pointerType: 'touch', clientX, clientY: 0 })
    fireEvent(named(name), Object.defineProperty(event, 'timeStamp', { value: timeStamp }))
  }
  fireEvent.mouseDown(named(name), { detail: 1 }) // iOS counts no taps
  fireEvent.click(named(name), { detail: 1 })
}

it.each([
  ['the same control', 'Send', 'Send', ['Send']],
  ['the control that has replaced it', 'Send', 'Record', ['Send']],
  ['what lies behind it', 'Send', 'Text', ['Send']],
  ['a repeating control that has replaced it', 'Send', 'Next', ['Send']],
  ['a repeating control', 'Next', 'Next', ['Next', 'Next']],
  ['a text', 'Text', 'Text', ['Text', 'Text']],
])('handles a second tap or click on %s', (_, first, second, want) => {
  tap(first, 0)
  tap(second, DOUBLE_TAP_MS)
  mouseClick(named(first))
  mouseClick(named(second), 2)
  expect(pressed).toEqual([...want, ...want])
})

it('takes a later tap, one elsewhere, and the keyboard', () => {
  tap('Send', 0)
  tap('Send', DOUBLE_TAP_MS + 1)
  tap('Record', DOUBLE_TAP_MS + 2, 50)
  tap('Record', DOUBLE_TAP_MS + 3, 50)
  fireEvent.click(named('Next'), { detail: 0 })
  expect(pressed).toEqual(['Send', 'Send', 'Record', 'Next'])
})
