import type { Chat } from '../api/types'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { AddKnown } from './AddKnown'
import { InviteCard } from './InviteCard'

export function InviteDialog({ chat, open, onClose }: { chat: Chat; open: boolean; onClose: () => void }) {
  return (
    <Dialog
      open={open}
      onClose={onClose}
      title={t('Invite people')}
      description={t('People can join even while you’re offline, as long as another member is online.')}
    >
      <AddKnown chat={chat} />
      {/* Who wrote alone wrote to everybody who is about to join. */}
      <InviteCard key={chat.id} chat={chat.id} offersHistory sharesHistory={chat.members.length === 1} />
    </Dialog>
  )
}
