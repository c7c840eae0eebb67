import { useState } from 'react'
import type { Chat } from '../api/types'
import { isGroup } from '../state/partner'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { ImportDialog } from './useDrop'

/** Offers an import in a new group, which is where a group that moves in begins. */
export function ImportOffer({ chat }: { chat: Chat }) {
  const [open, setOpen] = useState(false)
  if (!isGroup(chat)) return null
  return (
    <div className="import-offer">
      <Button look="quiet" icon="import" aria-haspopup="dialog" onClick={() => setOpen(true)}>{t('Import from WhatsApp or Telegram')}</Button>
      <ImportDialog chat={chat} open={open} onClose={() => setOpen(false)} />
    </div>
  )
}
