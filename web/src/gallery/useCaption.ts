import { useEffect, useState } from 'react'
import type { Message } from '../api/types'
import { useSession } from '../state/context'
import type { GalleryItem } from './types'

/** Returns who sent an item, and its message once that is loaded. */
export function useCaption(chat: string, item: GalleryItem | undefined): GalleryItem | Message | undefined {
  const session = useSession()
  const [message, setMessage] = useState<Message>()
  const id = item?.message
  useEffect(() => {
    if (id === undefined) return undefined
    const stop = new AbortController()
    // The picture shows without its caption too.
    session.api.message(chat, id).then((found) => stop.signal.aborted || setMessage(found), () => undefined)
    return () => stop.abort()
  }, [session, chat, id])
  return message?.id === id ? message : item
}
