import type { Chat } from '../api/types'
import { soon } from '../ui/later'

const ApartStep = soon(async () => (await import('./ApartStep')).ApartStep)

/** Says what brings this device together with members who go on in another copy of the chat. */
export function ApartLine({ chat, onInvite }: { chat: Chat; onInvite: () => void }) {
  return <div role="status">{chat.apart !== undefined && <ApartStep key={chat.id} chat={chat} apart={chat.apart} onInvite={onInvite} />}</div>
}
