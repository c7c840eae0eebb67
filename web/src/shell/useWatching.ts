import { useEffect } from 'react'
import { whileVisible } from '../api/watch'
import { isWebapp } from '../webapp/site'
import { useSession } from '../state/context'

/** Tells the node which chat is shown, so that it soon notices a dead host. The browser app has no link to one. */
export function useWatching(chat: string | undefined): void {
  const session = useSession()
  useEffect(() => {
    if (chat === undefined || isWebapp()) return undefined
    return whileVisible(() => session.inBackground(session.api.watch(chat)))
  }, [session, chat])
}
