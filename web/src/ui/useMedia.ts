import { useCallback, useSyncExternalStore } from 'react'

/** From this width on, the members' panel is next to the chat. On narrower screens it is a dialog. */
export const PANEL_BESIDE = '(min-width: 68rem)'
/** Up to this width, the page shows either the list of chats or one chat. */
export const ONE_COLUMN = '(max-width: 45rem)'
/** A phone, upright or sideways. */
export const PHONE = `${ONE_COLUMN}, (pointer: coarse) and (max-height: 30rem)`

export function useMedia(query: string): boolean {
  const subscribe = useCallback(
    (changed: () => void) => {
      const media = matchMedia(query)
      media.addEventListener('change', changed)
      return () => media.removeEventListener('change', changed)
    },
    [query],
  )
  return useSyncExternalStore(subscribe, () => matchMedia(query).matches)
}
