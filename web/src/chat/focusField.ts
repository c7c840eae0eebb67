import { isTouchScreen } from '../ui/touchScreen'

/** Moves the focus to the composer, after the pressed button has disappeared. */
export function focusField(): void {
  if (!isTouchScreen()) document.querySelector<HTMLElement>('.composer-field')?.focus()
}
