import { createContext, useContext } from 'react'
import type { Message } from '../api/types'
import { useSession } from '../state/context'
import { Icon } from '../ui/Icon'
import { MenuItem } from '../ui/Menu'
import { t } from '../words/words'

/** Within a thread: the id of the message that began it. */
export const InThread = createContext<string | null>(null)

/** Returns a function that opens the thread of a message; null if it has none, or that is open. */
export function useOpenThread(): (message: Message) => (() => void) | null {
  const { store } = useSession()
  const inThread = useContext(InThread) !== null
  return (message) => {
    if (inThread || (message.reply_to === undefined && (message.replies ?? 0) === 0)) return null
    return () => store.dispatch({ type: 'thread', chat: message.chat, from: message })
  }
}

/** Says below a message how many replies it has, and opens them. */
export function Replies({ message }: { message: Message }) {
  const opener = useOpenThread()
  const n = message.replies ?? 0
  const open = n === 0 ? null : opener(message)
  if (open === null) return null
  return <button type="button" className="replies" onClick={open}><Icon name="message" />{t('{n} replies', { n })}</button>
}

/** The item in a message's menu. */
export function ThreadItem({ message }: { message: Message }) {
  const open = useOpenThread()(message)
  return open && <MenuItem icon="message" keys="T" onClick={open}>{t('Show thread')}</MenuItem>
}
