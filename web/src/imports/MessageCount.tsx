import { useEffect, useState } from 'react'
import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { t } from '../words/words'
import { wholeOf } from './describe'
import { useImports } from './useImports'

const MANY = 10

/** Returns how many imported messages a chat has. Until the node has counted, those of several imports may count twice. */
function useImportedCount(chat: string, onlyShared: boolean): number {
  const session = useSession()
  const { imports } = useImports(chat, true)
  const counted = (imports ?? []).filter((one) => !onlyShared || one.message !== undefined)
  const sum = counted.reduce((n, one) => n + wholeOf(one).messages, 0)
  const [total, setTotal] = useState(Infinity)
  useEffect(() => {
    if (sum === 0) return undefined
    const stop = new AbortController()
    void session.api.imports.past(chat, { limit: 1 }).then((page) => stop.signal.aborted || setTotal(page.total ?? 0), () => undefined)
    return () => stop.abort()
  }, [session, chat, sum])
  return Math.min(sum, total)
}

/** Names how many messages are about to be erased or handed over: all on this device, or the history. */
export function MessageCount({ chat, of }: { chat: Chat; of: 'device' | 'history' }) {
  const imported = useImportedCount(chat.id, of !== 'device')
  const own = chat.position - (chat.cleared ?? 0) // with deleted ones
  const parts = [own >= MANY && t('About {n} messages', { n: own }), imported > 0 && t('{n} imported messages', { n: imported })].filter((part) => part !== false)
  return parts.length === 0 ? null : <p className={of === 'device' ? undefined : 'hint'}><strong>{parts.join(' · ')}</strong></p>
}
