/** This page's part in notifications. The node decides what is worth one, and who shows it: see internal/notify. */
import { useEffect } from 'react'
import type { LiveEvent } from '../api/types'
import { closePushes, isPushWorking } from '../installed/push'
import { keptKey } from '../state/browserKey'
import { isRemote } from '../state/desktop'
import type { Session } from '../state/session'
import type { State } from '../state/state'
import { canChime, chime } from './chime'
import { useSession } from '../state/context'
import { mayNotify, notificationIn, show, withdraw } from './notify'

/** The last event of each chat that has asked for a notification or withdrawn it. */
const latest = new Map<string, LiveEvent>()

const isSeen = () => document.visibilityState === 'visible' && document.hasFocus()

/** Names this browser if it is on another computer than the node. */
async function screen(): Promise<string | undefined> {
  return isRemote() ? ((await keptKey().catch(() => undefined))?.id ?? 'remote') : undefined
}

async function offer(session: Session, state: State, event: Extract<LiveEvent, { type: 'notify' }>): Promise<void> {
  const { chat, run, seq } = event
  const news = notificationIn(state, event)
  const pushed = isRemote() && isPushWorking()
  const can = isSeen() ? 'seen' : mayNotify() && !pushed ? 'allowed' : 'unable'
  const { chosen } = await session.api.offerToNotify({ chat, run, seq, can, screen: await screen() })
  const now = session.store.get()
  if (!chosen || news === null || latest.get(chat)?.type !== 'notify' || now.gate.kind !== 'ready') return
  const sound = event.detail?.silent !== true
  if (can === 'allowed') show(news, !sound || canChime(), () => session.select(chat))
  const rings = session.calls.ringing()?.chat === chat // it has a tone of its own
  if (sound && !rings && (can === 'seen' ? now.selected !== chat : !pushed)) chime()
}

export function useNotifications(): void {
  const session = useSession()
  useEffect(
    () => session.onEvent((before, event) => {
      if (event.type !== 'notify' && event.type !== 'withdraw' && event.type !== 'deleted') return
      latest.set(event.chat, event)
      if (event.type === 'notify') return session.inBackground(offer(session, before, event))
      withdraw((chat) => chat === event.chat)
      session.inBackground(closePushes(event.chat))
    }),
    [session],
  )
  useEffect(() => {
    // A locked profile shows nothing. And not every notification is about a message that can be read, such as that of a mini app.
    const check = () => {
      const { gate, selected } = session.store.get()
      withdraw((chat) => gate.kind !== 'ready' || (chat === selected && isSeen()))
    }
    const stop = session.store.subscribe(check)
    addEventListener('focus', check)
    return () => {
      stop()
      removeEventListener('focus', check)
    }
  }, [session])
}
