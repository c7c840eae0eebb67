import type { Chat } from '../api/types'
import { later, soon } from '../ui/later'
import { PHONE, useMedia } from '../ui/useMedia'
import { canJoinCall } from './calls'
import { useCalls } from './useCalls'

const CallBanner = soon(async () => (await import('./CallBanner')).CallBanner)
const CallPanel = later(async () => (await import('./CallPanel')).CallPanel)
const CallScreen = soon(async () => (await import('./CallScreen')).CallScreen)

interface ChatCallProps {
  chat: Chat
  names: Map<string, string>
}

/** The call of a chat, below its bar: the call itself if this tab is in it, or else who is. */
export function ChatCall({ chat, names }: ChatCallProps) {
  const own = useCalls((calls) => (calls.own?.chat === chat.id ? calls.own : null))
  const view = useCalls(({ views }) => views.goingOn(chat.id))
  const isShrunk = useCalls((calls) => calls.isShrunk)
  const isPhone = useMedia(PHONE)
  if (own !== null && isPhone) return !isShrunk && <CallScreen chat={chat} names={names} own={own} />
  if (own !== null) return <CallPanel chat={chat} names={names} own={own} />
  if (view === undefined || view.session !== undefined || view.ringing === true || !canJoinCall(chat)) return null
  return <CallBanner chat={chat} names={names} view={view} />
}
