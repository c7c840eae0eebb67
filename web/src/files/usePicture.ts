/** Every picture in a message passes here before the browser decodes it. */
import { useLayoutEffect, useState } from 'react'
import { fromHeic } from '../heic/heic'

/** For each use: the most bytes that a picture may have when it is decoded, and how many pixels its shorter side needs. */
const USES = {
  preview: { bytes: 16 * 1024 ** 2, side: 320 },
  tile: { bytes: 256 * 1024 ** 2, side: 640 }, // 64 megapixels are shown unasked
  opened: { bytes: 1024 ** 3, side: Infinity }, // and a phone's 200 after a click
}
const PIXEL_BYTES = 4

/**
 * Returns the address at which a picture can be shown; undefined until that is known, and null if it is damaged or too large.
 * With the `content` at the address, HEIC is shown in any browser.
 */
export function usePicture(use: keyof typeof USES, url: string | null | undefined, content?: Blob): string | null | undefined {
  const [found, setFound] = useState<{ url: string; shown: string | null }>()
  useLayoutEffect(() => {
    if (url === null || url === undefined) return undefined
    const stop = new AbortController()
    const { signal } = stop
    const probe = new Image() // outside the page, only its header is read
    const measure = () => setFound({ url, shown: probe.naturalWidth * probe.naturalHeight * PIXEL_BYTES <= USES[use].bytes ? url : null })
    const convert = async () => {
      const bitmap = content === undefined ? null : await fromHeic(content, USES[use].side, signal)
      if (signal.aborted) return
      const shown = bitmap && URL.createObjectURL(bitmap)
      if (shown !== null) signal.addEventListener('abort', () => URL.revokeObjectURL(shown))
      setFound({ url, shown })
    }
    probe.addEventListener('load', measure, { signal })
    probe.addEventListener('error', () => void convert(), { signal })
    probe.src = url
    if (probe.complete) measure()
    return () => stop.abort()
  }, [use, url, content])
  return found?.url === url ? found?.shown : undefined
}
