import { type ReactNode, useEffect, useRef, useState } from 'react'
import { t } from '../words/words'

/** The files of an imported message that its author has marked as a spoiler. They are not in the page until the user asks for them. */
export function CoveredFiles({ children }: { children: ReactNode }) {
  const [shown, setShown] = useState(false)
  const files = useRef<HTMLDivElement>(null)
  // The button had the focus.
  useEffect(() => void files.current?.focus({ preventScroll: true }), [shown])
  if (shown) return <div ref={files} className="uncovered-files" tabIndex={-1}>{children}</div>
  return <button type="button" className="spoiler covered-files" onClick={(event) => { event.stopPropagation(); setShown(true) }}><span>{t('Show spoiler')}</span></button>
}
