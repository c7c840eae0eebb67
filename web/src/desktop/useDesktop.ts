import { useEffect } from 'react'
import { useSession } from '../state/context'
import { loadDesktop } from '../state/desktop'

/** Comes to the front when the desktop asks, and reads the settings again that the shell or another window may have changed. */
export function useDesktop(): void {
  const session = useSession()
  useEffect(() => {
    const load = () => session.inBackground(loadDesktop(session.store, session.api))
    const stop = session.onEvent((_, event) => event.type === 'show' && window.focus())
    addEventListener('focus', load)
    return () => {
      stop()
      removeEventListener('focus', load)
    }
  }, [session])
}
