import { type Ref, useEffect, useImperativeHandle, useRef, useState } from 'react'
import { problemOf } from '../api/request'
import { attach } from '../files/uploads'
import { useSession, useStore } from '../state/context'
import type { State } from '../state/state'
import { storedDraft } from '../state/storage'
import { currentLanguage } from '../words/words'
import { AppNotice } from './AppNotice'
import { Bridge } from './bridge'
import { appName } from './name'
import type { Notice } from './notice'
import { hasNames, placeIn, rootOf } from './addresses'
import { useAnswer } from './useAnswer'

export interface Closable {
  /** Tells the app that its window closes. `onClosed` follows. */
  close: () => void
}

interface AppFrameProps {
  run: NonNullable<State['app']>
  ref?: Ref<Closable>
  onClosed: () => void
}

/** How long an update waits that the node has no room for yet. */
const RETRY_MS = 250

/** Repeats a request while the node says that there are too many, and there is hope. */
async function patiently(request: () => Promise<unknown>, hasHope: () => boolean, tries = 40): Promise<unknown> {
  try {
    return await request()
  } catch (error) {
    if (problemOf(error).code !== 'too-many' || !hasHope() || tries === 0) throw error
    await new Promise((done) => setTimeout(done, RETRY_MS))
    return patiently(request, hasHope, tries - 1)
  }
}

/** Puts a text into the field of a chat, after what the user has typed there. */
function useDraft(chat: string) {
  const session = useSession()
  const typed = useStore((state) => state.rooms[chat]?.chat.desk.draft ?? '')
  return (text: string) => session.draft(chat, [storedDraft.get(chat) ?? typed, text].filter((each) => each !== '').join('\n'))
}

/**
 * A running mini app. The frame has no origin, so it reaches nothing of this page; the policy with which the
 * node serves it closes the network (docs/design.md#mini-apps).
 */
export function AppFrame({ run, ref, onClosed }: AppFrameProps) {
  const session = useSession()
  const frame = useRef<HTMLIFrameElement>(null)
  const bridge = useRef<Bridge>(null)
  const node = useStore((state) => state.node)
  const { message, stored = {} } = run
  const about = (items: Record<string, string>) => JSON.stringify({
    address: run.address, name: node?.name ?? '', maxUpdate: run.max_update, language: currentLanguage(), colorScheme: document.documentElement.dataset['theme'], stored: items,
  })
  // The frame's name tells the app about its user. It stays as it is while the app runs: the app keeps its storage there.
  const [start, setStart] = useState(() => ({ count: 0, name: about(stored), atName: hasNames() }))
  const [notice, setNotice] = useState<Notice | null>(null)
  // Some browsers do not know where names under .localhost lead. The app's folder works in all.
  const answer = useAnswer(start.count, (hasRun) => (
    start.atName && !hasRun ? setStart({ ...start, count: start.count + 1, atName: false }) : setNotice({ why: 'silent', what: '' })
  ))
  const draft = useDraft(message.chat)
  const latest = useRef({ onClosed, draft, about, answer, message })
  latest.current = { onClosed, draft, about, answer, message }
  const items = useRef(stored)
  const { chat, id } = message

  useEffect(() => {
    const opened = new Bridge({
      updates: (after) => session.api.appUpdates(chat, id, after),
      send: (update) => session.attempt(patiently(() => session.api.updateApp(chat, id, update), () => latest.current.message.app?.full !== true)),
      prepare: (text, file) => {
        if (file !== null) attach(chat, [file])
        if (text !== '') latest.current.draft(text)
      },
      keep: (next) => {
        items.current = next
        return session.attempt(session.api.storeForApp(chat, id, next))
      },
      databases: () => session.api.appDatabases(chat, id),
      keepDatabases: (snapshot) => session.attempt(session.api.keepAppDatabases(chat, id, snapshot)),
      realtime: { listen: (from, signal) => session.api.listenRealtime(chat, id, from, signal), send: (packets) => session.api.sendRealtime(chat, id, packets) },
      ready: () => latest.current.answer.ready(),
      // A link stays as the user reads it, and comes only of a click.
      show: (next) => setNotice((shown) => (shown?.why === 'link' || next.why === 'link' && !navigator.userActivation.isActive ? shown : next)),
      close: () => bridge.current === opened && latest.current.onClosed(),
      failed: (error) => session.report(problemOf(error)),
      restart: () => void opened.keep().then(() => setStart((last) => ({ ...last, count: last.count + 1, name: latest.current.about(items.current) }))),
    }, (news) => frame.current?.contentWindow?.postMessage(news, '*')) // a frame without an origin has no other address
    const heard = (event: MessageEvent) => {
      if (event.source !== null && event.source === frame.current?.contentWindow) opened.asked(event.data)
    }
    const ended = new AbortController()
    bridge.current = opened
    addEventListener('message', heard, ended)
    addEventListener('visibilitychange', () => void opened.keep(), ended) // the tab may be closing
    return () => {
      bridge.current = null
      ended.abort()
      opened.end()
    }
  }, [session, chat, id])
  useImperativeHandle(ref, () => ({ close: () => (answer.isThere() ? void bridge.current?.close() : onClosed()) }))

  const isAsking = notice?.why === 'link'
  useEffect(() => {
    if (!isAsking) frame.current?.focus()
  }, [start, isAsking])

  const serial = message.app?.serial
  const connection = useStore((state) => state.connection)
  useEffect(() => void bridge.current?.tell(), [serial, connection])

  return (
    <>
      {notice !== null && <AppNotice key={notice.why} notice={notice} onDone={() => setNotice(null)} />}
      <iframe
        key={start.count} ref={frame} className="app-frame" title={appName(message.app?.name ?? '')} name={start.name}
        src={placeIn(start.atName ? rootOf(run.name) : run.path, run.place)} onLoad={answer.loaded}
        sandbox="allow-scripts allow-forms" referrerPolicy="no-referrer"
      />
    </>
  )
}
