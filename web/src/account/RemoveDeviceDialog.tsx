import type { Devices, OwnDevice } from '../api/types'
import { useSession } from '../state/context'
import { fullTime } from '../text/time'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { useLastValue } from '../ui/useLastValue'
import { t } from '../words/words'
import { deviceLabel, deviceName } from './deviceName'

interface RemoveDeviceDialogProps {
  device: OwnDevice | null
  onClose: () => void
  onDone: (devices: Devices) => void
}

/** Asks before a device is removed from the account and all chats. */
export function RemoveDeviceDialog({ device, onClose, onDone }: RemoveDeviceDialogProps) {
  const session = useSession()
  const shown = useLastValue(device)
  return (
    <ConfirmDialog
      open={device !== null}
      title={shown === null ? '' : t('Remove {name}?', { name: deviceName(shown) })}
      description={t('It is removed from your account for good. Everyone who hears of it stops sending to it, in all chats. It keeps the messages it has.')}
      action={t('Remove')}
      icon="trash"
      onConfirm={async () => device !== null && session.attempt(session.api.revokeDevice(device.device).then(onDone))}
      onClose={onClose}
    >
      <div className="stack-small">
        {shown?.name !== undefined && <p>{deviceLabel(shown)} · {t('added on {date}', { date: fullTime(shown.added_at) })}</p>}
        <p className="hint">{t('People hear of it from this device and from the other members of their chats, once they’re online. Tell everyone else yourself.')}</p>
        <p className="hint">{t('If the device has your 24 words, anyone who can unlock it can still act as you. Then you need a new account.')}</p>
      </div>
    </ConfirmDialog>
  )
}
