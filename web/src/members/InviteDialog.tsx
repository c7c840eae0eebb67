import type { Chat } from '../api/types'
import { isGroup } from '../state/partner'
import { canManage } from '../state/rights'
import { Dialog } from '../ui/Dialog'
import { Fold } from '../ui/Fold'
import { t } from '../words/words'
import { InviteCard } from './InviteCard'
import { LastingLink } from './LastingLink'

export function InviteDialog({ chat, open, onClose }: { chat: Chat; open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Invite people')}>
      <InviteCard key={chat.id} chat={chat} takesFocus />
      {isGroup(chat) && canManage(chat, chat.me) && <Fold title={t('Lasting link for a poster')}><LastingLink chat={chat} /></Fold>}
    </Dialog>
  )
}
