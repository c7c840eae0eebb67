/** Says that chats may lack what others have written, because their mailboxes have not been read. */
import { type ReactNode, useSyncExternalStore } from 'react'
import type { Chat } from '../api/types'
import { hostOf } from '../server/trust'
import { useStore } from '../state/context'
import { usesMailbox } from '../state/mailbox'
import { isStaleChat, type State } from '../state/state'
import { useLasting } from '../ui/useLasting'
import { isWebapp } from '../webapp/site'
import { t } from '../words/words'

/** Reading a mailbox usually takes less, and is then not mentioned. */
export const STALE_AFTER_MS = 1_000

/** A member who is online passes on what is new, and a chat without others gets nothing. */
function stalenessOf({ phase, mail, members, invited = [], me }: Chat): Chat['mail'] {
  const others = members.filter(({ device }) => device !== me)
  const dependsOnMail = phase === 'live' && others.length + invited.length > 0 && !others.some(({ online }) => online)
  return dependsOnMail ? mail : undefined
}

const chatsWithMail = (state: State) => Object.values(state.rooms).map(({ chat }) => chat).filter((chat) => chat.phase === 'live' && usesMailbox(state, chat))

const originOf = ({ members }: Chat) => members.find(({ server }) => server?.in_use === true && server.dropped !== true)?.server?.origin

/** The server that all chats use, if there is one. */
function commonOrigin(state: State): string | undefined {
  const [first, ...others] = new Set(chatsWithMail(state).map(originOf))
  return others.length === 0 ? first : undefined
}

/** There is no connection only if no mailbox answers. A single chat with dead servers says so in its own bar. */
function stalenessOfAll(state: State): Chat['mail'] {
  const chats = chatsWithMail(state)
  const stale = new Set(chats.map(stalenessOf))
  if (stale.has('updating')) return 'updating'
  return stale.has('unreachable') && chats.every(({ mail }) => mail !== undefined) ? 'unreachable' : undefined
}

/** Set by events alone: `navigator.onLine` can be false all the time on a network that works. */
let hasLostNetwork = false
for (const type of ['online', 'offline']) addEventListener(type, () => (hasLostNetwork = type === 'offline'))

function watchNetwork(onChange: () => void): () => void {
  const watching = new AbortController()
  for (const type of ['online', 'offline']) addEventListener(type, onChange, { signal: watching.signal })
  return () => watching.abort()
}

/** Names the cause, for a mailbox that does not answer. */
function outageWords(origin: string | undefined): string {
  // A page that starts without a network gets no event. A trial on this machine needs no network.
  const hasNoNetwork = hasLostNetwork || (origin?.startsWith('https:') === true && !navigator.onLine)
  if (hasNoNetwork) return t('You are offline')
  return origin === undefined ? t('No connection') : t('{host} does not answer', { host: hostOf({ origin }) })
}

function useWords(reported: Chat['mail'], origin: string | undefined, isFromLastScreen: boolean): string | null {
  // The node in a browser needs a timeout to notice that its sockets are dead.
  const isOffline = useSyncExternalStore(watchNetwork, () => isWebapp() && hasLostNetwork)
  const outage = useSyncExternalStore(watchNetwork, () => outageWords(origin))
  const staleness = isOffline ? 'unreachable' : reported
  const isKnown = useStore((state) => state.connection !== 'lost')
  const isLasting = useLasting(isFromLastScreen || (isKnown && staleness !== undefined), STALE_AFTER_MS)
  if (isFromLastScreen) return t('Updating…')
  if (!isLasting) return null
  return staleness === 'updating' ? t('Updating…') : outage
}

const Sign = ({ words }: { words: string }) => <span className="staleness"><span className="pill-dot" aria-hidden="true" />{words}</span>

/** Takes the place of its children while a chat is stale. */
export function ChatStaleness({ chat, children }: { chat: Chat; children: ReactNode }) {
  const words = useWords(stalenessOf(chat), originOf(chat), useStore((state) => isStaleChat(state, chat.id)))
  return words === null ? children : <span role="status"><Sign words={words} /></span>
}

export function ListStaleness() {
  const words = useWords(useStore(stalenessOfAll), useStore(commonOrigin), useStore((state) => state.isStale))
  return words !== null && <span className="list-staleness" role="status"><Sign words={words} /></span>
}
