import type { Chat } from '../api/types'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { InviteCard } from './InviteCard'
import { LastingLink } from './LastingLink'

export function InviteDialog({ chat, open, onClose }: { chat: Chat; open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Invite people')}>
      <InviteCard key={chat.id} chat={chat} takesFocus />
      <LastingLink chat={chat} />
    </Dialog>
  )
}
