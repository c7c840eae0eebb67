import { useEffect, useState } from 'react'
import type { Chat, Message } from '../api/types'
import { useSession, useStore } from '../state/context'

/** A message becomes overdue without an event, so the node is asked this often while one is past its time. */
const AGAIN_MS = 30_000

const NONE: Message[] = []

/** Returns the messages of a chat that wait for their time, the next first. */
export function useScheduled({ id, desk: { scheduled = 0, scheduled_tag: tag } }: Chat): Message[] {
  const session = useSession()
  const connection = useStore((state) => state.connection)
  const [messages, setMessages] = useState(NONE)
  const any = scheduled > 0
  useEffect(() => {
    if (!any) return setMessages(NONE)
    let [over, next] = [false, 0]
    const load = async () => {
      const all = await session.api.scheduled.list(id)
      next = Math.min(...all.map(({ sent_at: at }) => Date.parse(at)))
      if (!over) setMessages(all)
    }
    session.inBackground(load())
    const timer = setInterval(() => next <= Date.now() && session.inBackground(load()), AGAIN_MS)
    return () => {
      over = true
      clearInterval(timer)
    }
  }, [session, id, any, tag, connection])
  return any ? messages : NONE
}
