import { useEffect, useRef, useState } from 'react'
import { problemOf } from '../api/client'
import type { Message } from '../api/types'
import { attach } from '../files/uploads'
import { useSession, useStore } from '../shell/context'
import { storedDraft } from '../state/storage'
import { harmlessName } from '../text/harmless'
import { currentLanguage } from '../words/words'
import { Bridge } from './bridge'

interface AppFrameProps {
  message: Message
  /** Where the node serves the app. */
  path: string
  /** Where the app opens. */
  place?: string
  /** What the app has stored on this device. */
  stored?: Record<string, string>
  onClose: () => void
}

/** The address of a place in an app. One that leads out of it is ignored. */
export function placeIn(path: string, place = ''): string {
  const root = new URL(path, location.href)
  const found = place !== '' && URL.canParse(place, root) ? new URL(place, root).href : ''
  return found.startsWith(root.href) ? found : path
}

/** Puts a text into the field of a chat, after what the user has typed there. */
function useDraft(chat: string) {
  const session = useSession()
  const typed = useStore((state) => state.rooms[chat]?.chat.desk.draft ?? '')
  return (text: string) => session.draft(chat, [storedDraft.get(chat) ?? typed, text].filter((each) => each !== '').join('\n'))
}

/**
 * A running mini app. The frame has no origin, so it reaches nothing of this page; the policy with which the node serves it closes
 * the network (docs/design.md#mini-apps).
 */
export function AppFrame({ message, path, place, stored, onClose }: AppFrameProps) {
  const session = useSession()
  const frame = useRef<HTMLIFrameElement>(null)
  const bridge = useRef<Bridge>(null)
  const node = useStore((state) => state.node)
  const about = (items: Record<string, string>) => JSON.stringify({
    address: node?.account ?? '', name: node?.name ?? '', language: currentLanguage(), colorScheme: document.documentElement.dataset['theme'], stored: items,
  })
  // The frame's name tells the app about its user. It stays as it is while the app runs: the app keeps its storage there.
  const [start, setStart] = useState(() => ({ count: 0, name: about(stored ?? {}) }))
  const draft = useDraft(message.chat)
  const latest = useRef({ onClose, draft, about })
  latest.current = { onClose, draft, about }
  const items = useRef(stored ?? {})
  const { chat, id } = message

  useEffect(() => {
    bridge.current = new Bridge({
      updates: (after) => session.api.appUpdates(chat, id, after),
      send: (update) => session.attempt(session.api.updateApp(chat, id, update)),
      prepare: (text, file) => {
        if (file !== null) attach(chat, [file])
        if (text !== '') latest.current.draft(text)
        latest.current.onClose()
      },
      keep: (next) => {
        items.current = next
        void session.attempt(session.api.storeForApp(chat, id, next))
      },
      close: () => latest.current.onClose(),
      failed: (error) => session.report(problemOf(error)),
      restart: () => {
        bridge.current?.keep()
        const name = latest.current.about(items.current)
        setStart(({ count }) => ({ count: count + 1, name }))
      },
    }, (told) => frame.current?.contentWindow?.postMessage(told, '*')) // a frame without an origin has no other address
    const heard = ({ source, data }: MessageEvent) => {
      if (source !== null && source === frame.current?.contentWindow) bridge.current?.asked(data)
    }
    addEventListener('message', heard)
    return () => {
      removeEventListener('message', heard)
      bridge.current?.keep()
    }
  }, [session, chat, id])

  useEffect(() => frame.current?.focus(), [start])

  const serial = message.app?.serial
  const connection = useStore((state) => state.connection)
  useEffect(() => void bridge.current?.tell(), [serial, connection])

  return (
    <iframe
      key={start.count} ref={frame} className="app-frame" title={harmlessName(message.app?.name ?? '')} name={start.name} src={placeIn(path, place)}
      sandbox="allow-scripts allow-forms" referrerPolicy="no-referrer"
    />
  )
}
