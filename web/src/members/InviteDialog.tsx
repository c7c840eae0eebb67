import type { Chat } from '../api/types'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { InviteCard } from './InviteCard'

export function InviteDialog({ chat, open, onClose }: { chat: Chat; open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Invite people')}>
      <InviteCard key={chat.id} chat={chat} takesFocus />
    </Dialog>
  )
}
