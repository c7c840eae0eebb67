import { useCallback, useState } from 'react'
import type { Message } from '../api/types'
import { useSession } from '../state/context'
import { isGone } from '../state/gone'
import { lastEditable } from '../state/rights'
import type { Room } from '../state/state'
import { storedUnfinished } from '../state/storage'
import { findMessage } from '../state/thread'
import { useQuoted } from './useQuoted'

/** A message that the user has chosen. The choice outlasts a visit to another chat, and a reload. */
function useChosen(room: Room, what: 'reply' | 'edit') {
  const chat = room.chat.id
  const { store } = useSession()
  const [id, setId] = useState(() => storedUnfinished.get(chat, what))
  const [copy, setCopy] = useState<Message | null>(null) // for the time in which the room has to load it again
  const remember = useCallback((next: Message | null) => {
    if (what === 'edit' && next?.id !== storedUnfinished.get(chat, what)) storedUnfinished.set(chat, 'edit text', null)
    storedUnfinished.set(chat, what, next?.id ?? null)
    setId(next?.id ?? null)
    setCopy(next)
  }, [chat, what])
  const choose = useCallback((next: Message | null) => {
    remember(next)
    if (next !== null) store.dispatch({ type: 'quoted', chat, id: next.id, message: next }) // to hear of its end, wherever the chat is scrolled to
  }, [store, chat, remember])
  const known = findMessage(room, id) ?? room.quoted[id ?? ''] ?? null
  useQuoted(chat, id ?? '', known)
  if (known !== null && copy === null) setCopy(known)
  const message = known ?? copy
  if (message !== null && isGone(room, message, Date.now())) remember(null)
  return { message, choose, forget: () => remember(null) }
}

/** Remembers which message the user is replying to or editing. */
export function useComposerTarget(room: Room, me: string) {
  const { message: replyTo, choose: setReplyTo, forget: endReply } = useChosen(room, 'reply')
  const { message: editing, choose: setEditing, forget: endEdit } = useChosen(room, 'edit')
  // A reply that was begun elsewhere would leave the thread.
  const [thread, setThread] = useState(room.thread?.from)
  if (thread !== room.thread?.from) {
    setThread(room.thread?.from)
    if (room.thread !== null) endReply()
  }
  const edit = useCallback((message: Message) => {
    setReplyTo(null)
    setEditing(message)
  }, [setReplyTo, setEditing])
  const reply = useCallback((message: Message) => {
    setEditing(null)
    setReplyTo(message)
  }, [setReplyTo, setEditing])
  const editLast = () => {
    const last = lastEditable(room.chat, me, (room.thread ?? room).messages)
    if (last !== undefined) edit(last)
  }
  return { replyTo, editing, edit, reply, editLast, endReply, endEdit }
}
