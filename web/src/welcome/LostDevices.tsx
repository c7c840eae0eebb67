import { useState } from 'react'
import { deviceLabel, deviceName } from '../account/deviceName'
import { RemoveDeviceDialog } from '../account/RemoveDeviceDialog'
import { useDevices } from '../account/useDevices'
import type { OwnDevice } from '../api/types'
import { Button } from '../ui/Button'
import { t } from '../words/words'

/** Offers to remove the user's own devices for which a join waits. They may only be switched off, so it asks first. */
export function LostDevices({ awaited }: { awaited: string[] }) {
  const state = useDevices()
  const [chosen, setChosen] = useState<OwnDevice | null>(null)
  if (state === null) return null
  const lost = state.devices.devices.filter(({ device }) => awaited.includes(device))
  return (
    <>
      {lost.map((device) => (
        <Button key={device.device} aria-haspopup="dialog" onClick={() => setChosen(device)}>
          {t('Remove the lost device…')}{lost.length > 1 && ` (${[...new Set([deviceName(device), deviceLabel(device)])].join(', ')})`}
        </Button>
      ))}
      <RemoveDeviceDialog device={chosen} onClose={() => setChosen(null)} onDone={state.setDevices} />
    </>
  )
}
