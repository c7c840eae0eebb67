/**
 * Whether something else got the focus while a dialog, card or menu was closing, such as the next dialog, or the composer in
 * which the user types already. The focus must not be given back then: keys would go to the wrong place.
 */
export function isFocusElsewhere(popup: HTMLElement | null): boolean {
  const now = document.activeElement
  return now !== null && now !== document.body && popup?.contains(now) !== true
}
