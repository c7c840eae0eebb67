import { useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Chat, Mailbox, Server, ServerAnswer } from '../api/types'
import { useSession } from '../state/context'

/** Sends the user's decision about a server. The node tests the server before it accepts `on`, which takes seconds. */
export function useAnswer(chat: Chat, server: Server, onDone: (mailbox: Mailbox) => void) {
  const session = useSession()
  const { problem, busy, run } = useRequest()
  const [last, setLast] = useState<ServerAnswer>()
  const send = async (answer: ServerAnswer) => {
    setLast(answer)
    onDone(await session.api.answerServer(chat.id, server.keeper, answer))
    session.refresh(chat.id)
  }
  return { problem, busy, isChecking: busy && last === 'on', send, answer: (answer: ServerAnswer) => void (busy || run(() => send(answer))) }
}
