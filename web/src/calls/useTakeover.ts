import { type RefObject, useEffectEvent, useLayoutEffect } from 'react'
import { useLayer } from '../ui/layers'
import { isTouchScreen } from '../ui/touchScreen'

/** Gives the focus back if nothing has it. On a touch screen, that would open the keyboard. */
function returnFocus(to: Element | null): void {
  const isLost = document.activeElement === document.body
  if (isLost && !isTouchScreen() && to instanceof HTMLElement) to.focus()
}

/**
 * Treats an element as the whole screen while `on`: it takes the focus, which closes a phone's keyboard, and Escape or the back gesture
 * shrinks it. The element itself is focused, and none of its buttons, so that a key meant for the composer does nothing.
 */
export function useTakeover(screen: RefObject<HTMLElement | null>, on: boolean, onShrink: () => void): void {
  useLayer(on, onShrink)
  const pressed = useEffectEvent(({ key }: KeyboardEvent) => {
    if (key === 'Escape') onShrink()
  })
  useLayoutEffect(() => {
    const element = screen.current
    if (!on || element === null) return undefined
    const stop = new AbortController()
    const before = document.activeElement
    element.focus()
    element.addEventListener('keydown', (event) => pressed(event), stop)
    return () => {
      stop.abort()
      requestAnimationFrame(() => returnFocus(before))
    }
  }, [screen, on])
}
