import { type MouseEvent, type ReactNode, useEffect, useRef, useState } from 'react'
import { t } from '../words/words'

/** A part of a text that is not in the page at all until the user asks for it. It has one size, so not even its length shows. */
export function Spoiler({ children }: { children: ReactNode }) {
  const [shown, setShown] = useState(false)
  const text = useRef<HTMLSpanElement>(null)
  // The button had the focus. Here, a screen reader goes on with what it has hidden.
  useEffect(() => void text.current?.focus({ preventScroll: true }), [shown])
  const show = (event: MouseEvent) => {
    event.stopPropagation()
    setShown(true)
  }
  if (shown) return <span ref={text} className="spoiler" tabIndex={-1}>{children}</span>
  return <button type="button" className="spoiler" aria-label={t('Show spoiler')} title={t('Show spoiler')} onClick={show} />
}
