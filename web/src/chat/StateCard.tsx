import type { Message } from '../api/types'
import { useStore } from '../state/context'
import type { Delivery } from '../state/receipts'
import { unreachableDevices } from '../state/unreachable'
import { AnchoredPopover } from '../ui/Popover'
import { useLastValue } from '../ui/useLastValue'
import { type AnchoredMessage, stateOf, useMail, useOnlyHere } from './MessageState'
import { Recipients } from './Recipients'

interface StateCardProps {
  open: AnchoredMessage | null
  deliveryOf: (message: Message) => Delivery
  names: Map<string, string>
  me: string
  onClose: () => void
}

/** Explains a tick and lists who has received the message. All messages share one card. */
export function StateCard({ open, deliveryOf, names, me, onClose }: StateCardProps) {
  const shown = useLastValue(open)
  const here = useOnlyHere(shown?.message)
  const mail = useMail(shown?.message)
  const isCutOff = useStore((state) => {
    const chat = state.rooms[shown?.message.chat ?? '']?.chat
    return chat !== undefined && unreachableDevices(chat).length > 0
  })
  if (shown === null) return null
  const { title, detail } = stateOf(shown.message, deliveryOf(shown.message), here, mail, isCutOff)
  return (
    <AnchoredPopover open={open !== null} anchor={shown.anchor} title={title} onClose={onClose}>
      {detail !== '' && <p className="hint">{detail}</p>}
      <Recipients message={shown.message} names={names} me={me} />
    </AnchoredPopover>
  )
}
