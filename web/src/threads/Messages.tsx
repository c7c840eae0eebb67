import { useCallback, useEffect, useMemo, useRef } from 'react'
import { problemOf } from '../api/request'
import { MessageList, type MessageListProps } from '../chat/MessageList'
import { useSession } from '../state/context'
import type { Room, Thread } from '../state/state'
import { countReplies, idsOf } from '../state/thread'
import { IconButton } from '../ui/Button'
import { layers, useLayer } from '../ui/layers'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'
import { loadThread } from './loadThread'
import { InThread } from './Replies'
import { isShortcut } from '../ui/shortcut'

const NONE: never[] = []

/** Loads a thread when it opens, and again after a break in the connection. Live messages keep it up to date. */
function useLoad(chat: string, { from, loaded }: Thread): void {
  const session = useSession()
  useEffect(() => {
    if (loaded) return undefined
    const stop = new AbortController()
    loadThread(session.api, chat, from).then(
      (found) => stop.signal.aborted || session.store.dispatch({ type: 'thread loaded', chat, from, ...found }),
      (error: unknown) => {
        if (stop.signal.aborted) return
        session.report(problemOf(error))
        session.store.dispatch({ type: 'thread', chat, from: null })
      },
    )
    return () => stop.abort()
  }, [session, chat, from, loaded])
}

/** Moves the focus into a thread, and back to its message afterwards. */
function useFocus(from: string) {
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    const focus = () => ((isTouchScreen() ? null : document.querySelector<HTMLElement>('.composer-field')) ?? heading.current)?.focus()
    focus()
    const frame = requestAnimationFrame(focus) // a menu that is closing may give the focus back until then
    return () => {
      cancelAnimationFrame(frame)
      if (document.activeElement === document.body) document.querySelector<HTMLElement>(`[data-message="${CSS.escape(from)}"]`)?.focus({ preventScroll: true })
    }
  }, [from])
  return heading
}

/** Escape closes the thread, unless it ends something else first. */
function useEscape(close: () => void): void {
  useEffect(() => {
    let isTop = false
    const stop = new AbortController()
    // A menu has closed by the time that the key arrives here.
    addEventListener('keydown', () => void (isTop = layers.count() === 1), { capture: true, signal: stop.signal })
    addEventListener('keydown', (event) => isShortcut(event, 'Escape') && isTop && !event.defaultPrevented && close(), stop)
    return () => stop.abort()
  }, [close])
}

function ThreadView({ room, thread, ...rest }: MessageListProps & { thread: Thread }) {
  const { store } = useSession()
  const chat = room.chat.id
  const close = useCallback(() => store.dispatch({ type: 'thread', chat, from: null }), [store, chat])
  useLayer(true, close)
  useEscape(close)
  useLoad(chat, thread)
  const heading = useFocus(thread.from)
  const outbox = useMemo(() => room.outbox.filter((item) => idsOf(thread).has(item.replyTo ?? '')), [room.outbox, thread])
  const { messages, loaded } = thread
  const shown: Room = { ...room, messages, loaded, outbox, changes: NONE, notices: NONE, newAfter: null, hasOlder: false, hasNewer: false }
  return (
    <section className="thread" aria-labelledby="thread-title">
      <header className="thread-head">
        <h2 id="thread-title" ref={heading} tabIndex={-1}>{t('Thread')}</h2>
        <p className="hint">
          {loaded && t('{n} replies', { n: countReplies(thread) })}
          {loaded && !messages.some(({ id }) => id === thread.id) && ` · ${t('The first message is not on this device')}`}
        </p>
        <IconButton label={t('Close thread')} keys="Esc" icon="close" onClick={close} />
      </header>
      <InThread value={thread.id}>
        <MessageList {...rest} room={shown} thread={thread} choosingDate={false} />
      </InThread>
    </section>
  )
}

/** The messages of a chat. An open thread lies over them, so they keep their place, and the chat's composer writes into it. */
export function Messages(props: MessageListProps) {
  const { thread } = props.room
  return (
    <div className="lists">
      <MessageList {...props} />
      {thread !== null && <ThreadView key={thread.from} {...props} thread={thread} />}
    </div>
  )
}
