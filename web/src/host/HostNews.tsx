import { useState } from 'react'
import type { Chat } from '../api/types'
import { type HostChange, latestTakeover } from '../state/host'
import { Icon } from '../ui/Icon'
import { useLasting } from '../ui/useLasting'
import { HostChangeText } from './HostChangeText'

export const HOST_NEWS_MS = 15_000
/** An older change is one that this device has only caught up with. */
const MAX_AGE_MS = 60_000

interface HostNewsProps {
  chat: Chat
  names: ReadonlyMap<string, string>
}

function PassingNotice({ chat, names, change }: HostNewsProps & { change: HostChange }) {
  const [isRecent] = useState(() => Date.now() - Date.parse(change.at) < MAX_AGE_MS)
  if (useLasting(true, HOST_NEWS_MS) || !isRecent) return null
  return <p><Icon name="crown" className="host-sign" /> <HostChangeText chat={chat.id} change={change} names={names} /></p>
}

/** Announces a change of host that happens while the chat is open. */
export function HostNews(props: HostNewsProps) {
  const change = latestTakeover(props.chat)
  const [known] = useState(props.chat.host_changes?.at(-1)?.id)
  return <div role="status" className="host-news">{change !== undefined && change.id !== known && <PassingNotice key={change.id} {...props} change={change} />}</div>
}
