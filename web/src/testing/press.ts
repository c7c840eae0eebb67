import { fireEvent } from '@testing-library/react'

/** Clicks with a mouse. `detail` is 2 for the second half of a double click. */
export function mouseClick(element: Element, detail = 1): void {
  fireEvent.pointerDown(element, { pointerType: 'mouse' })
  fireEvent.mouseDown(element, { detail })
  fireEvent.click(element, { detail })
}
