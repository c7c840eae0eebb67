import type { Chat, Message } from '../api/types'
import { invitedSign, mailedSign } from '../mailbox/signs'
import { useStore } from '../state/context'
import { isOnlyHere, usesMailbox } from '../state/mailbox'
import type { Delivery } from '../state/receipts'
import { chatWithQueue } from '../status/closing'
import { Icon, type IconName } from '../ui/Icon'
import { detailOf, titleOf } from '../words/fromNode'
import { t } from '../words/words'

/** A settled message that no other device has: it waits for somebody, or the user is alone in the chat. */
type OnlyHere = 'waits' | 'alone' | null

/** The message says so when it is loaded; the chat tells when another device has got it since. */
function onlyHere(message: Message, chat: Chat): OnlyHere {
  const others = chat.members.filter((member) => member.device !== chat.me)
  if (others.some((member) => member.held >= (message.position ?? Infinity))) return null
  return others.length > 0 || (chat.invited ?? []).length > 0 ? 'waits' : 'alone'
}

export function useOnlyHere(message: Message | undefined): OnlyHere {
  return useStore((state) => {
    const chat = message?.only_here === true ? state.rooms[message.chat]?.chat : undefined
    return message === undefined || chat === undefined ? null : onlyHere(message, chat)
  })
}

/** For a message that goes by a mailbox and has reached nobody: its sign once a relay has it, and false until then. */
type Mail = string | false | null

export function useMail(message: Message | undefined): Mail {
  return useStore((state) => {
    const room = state.rooms[message?.chat ?? '']
    if (message === undefined || room === undefined) return null
    const { chat } = room
    const hasLeft = message.mailed === true || !isOnlyHere(chat, message)
    if (chat.status?.cause === 'invited') return hasLeft ? invitedSign(chatWithQueue(room)) : null
    if (!isOnlyHere(chat, message)) return null
    if (message.mailed === true) return mailedSign(chatWithQueue(room)) || t('Sent')
    return usesMailbox(state, chat) ? false : null
  })
}

/** Returns the icon, name and explanation of a message's state. */
export function stateOf(message: Message, { delivered, others, read }: Delivery, here: OnlyHere, mail: Mail, isCutOff = false): { icon: IconName; title: string; detail: string } {
  const later = isCutOff ? t('The others get it when they can be reached.') : t('Members who are offline will get it later.')
  const soon = isCutOff ? t('It will be sent as soon as you can connect.') : t('It will be sent as soon as someone is online.')
  if (message.state === 'failed') return { icon: 'failed', title: message.problem === undefined ? t('Not sent') : titleOf(message.problem), detail: message.problem === undefined ? '' : detailOf(message.problem) }
  const rest = message.files_delivered === undefined ? later : t('It counts as delivered to those who have its files too.')
  if (delivered === 0) {
    if (here === 'alone') return { icon: 'system', title: t('Saved on this device'), detail: t('No other device is in this chat.') }
    if (mail === false) return { icon: 'clock', title: t('Not sent yet. Keep DeMes open.'), detail: t('Neither the mailbox nor a member has taken it yet.') }
    if (mail !== null) return { icon: 'check', title: mail, detail: t('It is in the mailbox, encrypted. Nobody has confirmed it yet.') }
    if (message.state === 'pending' || here === 'waits') return { icon: 'clock', title: t('Waiting to send'), detail: soon }
    return { icon: 'check', title: t('Sent'), detail: rest }
  }
  if (delivered < others) return { icon: 'check', title: t('Delivered to {n} of {others}', { n: delivered, others }), detail: rest }
  return read ? { icon: 'read', title: t('Read by everyone'), detail: '' } : { icon: 'checks', title: t('Delivered'), detail: t('Everyone has it.') }
}

interface MessageStateProps {
  message: Message
  delivery: Delivery
  onOpen: (button: HTMLElement) => void
}

/** The tick on the user's own message. A click shows who has received it. */
export function MessageState({ message, delivery, onOpen }: MessageStateProps) {
  const here = useOnlyHere(message)
  const { icon, title } = stateOf(message, delivery, here, useMail(message))
  return (
    <button
      type="button" className={`state state-${here === 'waits' && icon === 'clock' ? 'pending' : message.state}${delivery.read ? ' state-read' : ''}`} aria-label={title} title={title} aria-haspopup="dialog"
      onClick={(event) => onOpen(event.currentTarget)}
    >
      <Icon name={icon} />
    </button>
  )
}

/** A message, and the button that a card about it opens next to. */
export interface AnchoredMessage {
  message: Message
  anchor: HTMLElement
}
