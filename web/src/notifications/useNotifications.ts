/** This page's part in notifications. The node decides what is worth one, and who shows it: see internal/notify. */
import { useEffect } from 'react'
import type { LiveEvent } from '../api/types'
import { closePushes, isPushWorking } from '../installed/push'
import { keptKey } from '../state/browserKey'
import { isRemote } from '../state/desktop'
import type { Session } from '../state/session'
import type { State } from '../state/state'
import { chime, soundForNotification } from './chime'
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
  const isCurrent = () => latest.get(chat)?.type === 'notify' && session.store.get().gate.kind === 'ready'
  if (!chosen || news === null || !isCurrent()) return
  const wantsSound = event.detail?.silent !== true
  const rings = session.calls.ringing()?.chat === chat
  if (can === 'allowed') {
    const isSilent = !wantsSound || (await soundForNotification(rings))
    if (isCurrent()) show(news, isSilent, () => session.select(chat))
    return
  }
  const isNoticed = can === 'seen' ? session.store.get().selected === chat : pushed
  if (wantsSound && !rings && !isNoticed) await chime()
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
