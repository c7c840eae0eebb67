import { useState } from 'react'
import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { prepareInvite, turnOn } from '../state/mailbox'

/** Runs `create`, which makes a link of any kind, after the question about mailboxes if that is open. */
export function useInviteStart(chat: Chat, create: () => Promise<unknown>) {
  const session = useSession()
  const [isPreparing, setPreparing] = useState(false)
  /** What the user has pressed before the question. */
  const [asking, setAsking] = useState<'link' | 'mailbox' | null>(null)
  const begin = async () => {
    setPreparing(true)
    const ready = await prepareInvite(session, chat).catch(() => true) // the link works without a mailbox too
    setPreparing(false)
    if (ready) await create()
    else setAsking('link')
  }
  const answered = async (yes: boolean) => {
    setAsking(null)
    if (!yes && asking === 'mailbox') return
    setPreparing(true)
    if (yes) await turnOn(session, chat.id)
    setPreparing(false)
    await create()
  }
  return { isPreparing, isAsking: asking !== null, ask: () => setAsking('mailbox'), begin, answered }
}
