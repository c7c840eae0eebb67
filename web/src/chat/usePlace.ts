import { type RefObject, useCallback, useLayoutEffect, useRef } from 'react'
import { messagesAt } from './measures'

/** Browsers that keep the visible messages in place by themselves do it better: they do not interrupt the scrolling. */
const keepsPlace = () => CSS.supports('overflow-anchor', 'auto')

/** Keeps the visible messages in place, and the focus in the list, while rows are added and removed. */
export function usePlace(list: RefObject<HTMLDivElement | null>) {
  const place = useRef<{ element: HTMLElement | undefined; top: number; focus: boolean }>(undefined)
  const remember = useCallback((box: HTMLElement) => {
    const [, element] = messagesAt(box, box.scrollTop)
    place.current = { element, top: element?.offsetTop ?? 0, focus: box.contains(document.activeElement) }
  }, [])
  const keep = useCallback((box: HTMLElement) => {
    const { element, top = 0 } = place.current ?? {}
    if (element?.isConnected !== true || element.offsetTop === top) return
    // At the very top, no browser does it.
    if (box.scrollTop === 0 || !keepsPlace()) box.scrollTop += element.offsetTop - top
  }, [])
  useLayoutEffect(() => {
    // The message with the focus may have left the DOM.
    if (place.current?.focus === true && document.activeElement === document.body) list.current?.focus({ preventScroll: true })
  })
  return { remember, keep }
}
