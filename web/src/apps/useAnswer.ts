import { useEffect, useMemo, useRef } from 'react'

/** How long after a frame has loaded its first message may still be on its way. */
const AFTER_LOAD_MS = 3_000
/** Not every browser says that a frame could not be loaded. */
const AFTER_START_MS = 20_000

/**
 * Notices when a frame shows something else than its app, such as the browser's error page: each page of an app says that it is
 * ready. `start` counts the frames. `onSilent` is told whether the app has run in this one at all.
 */
export function useAnswer(start: number, onSilent: (hasRun: boolean) => void) {
  const latest = useRef(onSilent)
  latest.current = onSilent
  const pages = useMemo(() => ({ start, loaded: 0, ready: 0, check: undefined as ReturnType<typeof setTimeout> | undefined }), [start])
  const expect = (ready: number, withinMs: number) => {
    clearTimeout(pages.check)
    pages.check = setTimeout(() => pages.ready < ready && latest.current(pages.ready > 0), withinMs)
  }
  useEffect(() => {
    pages.check = setTimeout(() => pages.ready === 0 && latest.current(false), AFTER_START_MS)
    return () => clearTimeout(pages.check)
  }, [pages])
  return { ready: () => void pages.ready++, loaded: () => expect(++pages.loaded, AFTER_LOAD_MS), isThere: () => pages.ready >= Math.max(1, pages.loaded) }
}
