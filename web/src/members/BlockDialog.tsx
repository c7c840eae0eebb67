import type { Named } from '../api/types'
import { useSession, usePersonName } from '../state/context'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'

interface BlockDialogProps {
  person: Named
  /** The id of a request that is deleted, too. */
  request?: string
  open: boolean
  onClose: () => void
}

/** Says what blocking a person does, and asks. */
export function BlockDialog({ person, request, open, onClose }: BlockDialogProps) {
  const nameOf = usePersonName()
  const session = useSession()
  const block = async () => {
    await session.api.setBlocked(person.account, true)
    if (request !== undefined) await session.api.deleteChat(request)
  }
  return (
    <ConfirmDialog
      open={open}
      title={t('Block {name}?', { name: nameOf(person) })}
      description={t('They can’t add you to chats. What they write in a chat of two is discarded, and they don’t see whether you read there. They aren’t told, but may guess it.')}
      action={request === undefined ? t('Block') : t('Block and delete')}
      icon="block"
      onConfirm={() => session.attempt(block())}
      onClose={onClose}
    >
      <p className="hint">
        {t('In groups you still see each other’s messages, but theirs don’t notify you.')}
        {request !== undefined && ` ${t('You leave this chat, and it is deleted from this device.')}`}
      </p>
    </ConfirmDialog>
  )
}
