import { eraseApp } from '../android/android'
import { useSession } from '../state/context'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { requestErasure } from '../webapp/erase'
import { isWebapp } from '../webapp/site'
import { t } from '../words/words'

const erase = async () => (isWebapp() ? requestErasure() : eraseApp())

/** Asks before a removed phone deletes its profile. */
export function EraseDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  const session = useSession()
  return (
    <ConfirmDialog
      open={open} onClose={onClose} title={t('Start again')} action={t('Delete and start again')} onConfirm={() => session.attempt(erase())}
      description={t('This deletes all chats and files on this device. Your other devices keep theirs.')}
    />
  )
}
