import { type MouseEventHandler, useRef } from 'react'

/** Returns an `onClickCapture` handler for a component that appears under the pointer. It drops the rest of the double click that made it appear. */
export function useDoubleClickGuard(): MouseEventHandler {
  const hasFirstClick = useRef(false)
  return (event) => {
    hasFirstClick.current ||= event.detail <= 1
    if (!hasFirstClick.current) event.stopPropagation()
  }
}
