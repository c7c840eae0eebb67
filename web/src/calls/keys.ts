/** The shortcuts of calls. They have Shift, because a slip must not call anybody. */
import { can } from '../state/capabilities'
import type { Session } from '../state/session'
import { selectedRoom } from '../state/state'
import { canJoinCall, canStartCall } from './calls'
import { findShortcut } from '../ui/shortcut'

export const CALL_KEYS = { call: 'Alt+Shift+C', mute: 'Alt+Shift+U', hangUp: 'Alt+Shift+H' }

function call({ calls, store }: Session): void {
  const [ringing, chat] = [calls.ringing(), selectedRoom(store.get())?.chat]
  if (ringing !== undefined) return calls.answer(ringing.chat)
  if (chat !== undefined && (calls.views.goingOn(chat.id) === undefined ? canStartCall(chat) : canJoinCall(chat))) calls.ask(chat.id)
}

function hangUp({ calls }: Session): void {
  const ringing = calls.ringing()
  if (ringing !== undefined) calls.decline(ringing.chat)
  else if (calls.own !== null) calls.hangUp()
  else calls.hangUpElsewhere()
}

const ACTIONS: Record<string, (session: Session) => void> = { [CALL_KEYS.call]: call, [CALL_KEYS.hangUp]: hangUp, [CALL_KEYS.mute]: ({ calls }) => calls.toggleMute() }

/** Returns what a key does, or null if it is not one of these. */
export function callShortcut(event: KeyboardEvent, session: Session): (() => void) | null {
  const act = can(session.store.get(), 'calls') ? findShortcut(event, ACTIONS) : undefined
  return act === undefined ? null : () => void (event.repeat || act(session))
}
