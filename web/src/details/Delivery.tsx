import type { Chat } from '../api/types'
import { AddKeeper } from '../keeper/AddKeeper'
import { MailboxPart } from '../mailbox/MailboxPart'
import { Dialog } from '../ui/Dialog'
import { Fold } from '../ui/Fold'
import { t } from '../words/words'
import { BrowserApp } from './BrowserApp'

interface DeliveryProps {
  chat: Chat
  names: Map<string, string>
  me: string
}

function deliveryName({ mailbox, own_mailbox: isOwn, members }: Chat): string {
  if (mailbox === true && isOwn !== true) return t('By public mailbox')
  return isOwn === true || members.some(({ keeper }) => keeper) ? t('By your own server') : t('When online together')
}

/** The row of a chat's panel about how messages reach members who are offline. */
export function Delivery(props: DeliveryProps) {
  const { chat, me } = props
  return (
    <Fold icon="mailbox" title={t('Delivery')} hint={deliveryName(chat)}>
      <div className="details">
        <MailboxPart chat={chat} />
        <AddKeeper {...props} />
        {chat.notes !== true && <BrowserApp chat={chat} me={me} />}
      </div>
    </Fold>
  )
}

/** The same choices, opened from the status line. */
export function DeliveryDialog({ open, onClose, ...props }: DeliveryProps & { open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Delivery')} description={deliveryName(props.chat)} last=".composer-field">
      <div className="details">
        <MailboxPart chat={props.chat} />
        <AddKeeper {...props} />
      </div>
    </Dialog>
  )
}
