import { useEffect } from 'react'
import { useSession, useStore } from '../state/context'
import { closePushes, refreshPush } from './push'

/** Renews the push subscription whenever the page comes into view, and closes the notifications of the chat that it shows. */
export function usePush(): void {
  const session = useSession()
  const selected = useStore((state) => state.selected)
  useEffect(() => {
    const look = async () => {
      if (document.hidden) return
      await refreshPush(session.api)
      const chat = session.store.get().selected
      if (chat !== null) await closePushes(chat)
    }
    const changed = () => session.inBackground(look())
    changed()
    document.addEventListener('visibilitychange', changed)
    return () => document.removeEventListener('visibilitychange', changed)
  }, [session])
  useEffect(() => {
    if (selected !== null) session.inBackground(closePushes(selected))
  }, [session, selected])
}
