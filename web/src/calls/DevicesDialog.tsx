import { useEffect, useId, useState } from 'react'
import { useSession } from '../state/context'
import { storedDevice } from '../state/storage'
import { Choice } from '../ui/Choice'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { canChooseSpeaker, canFilm, listDevices } from './devices'

function useDevices(): MediaDeviceInfo[] {
  const [devices, setDevices] = useState<MediaDeviceInfo[]>([])
  useEffect(() => {
    const look = () => void listDevices().then(setDevices)
    look()
    navigator.mediaDevices.addEventListener('devicechange', look)
    return () => navigator.mediaDevices.removeEventListener('devicechange', look)
  }, [])
  return devices
}

function DeviceChoice({ kind, label, all }: { kind: MediaDeviceKind; label: string; all: MediaDeviceInfo[] }) {
  const { calls } = useSession()
  const id = useId()
  const [chosen, setChosen] = useState(storedDevice.get(kind))
  const devices = all.filter((device) => device.kind === kind)
  const choose = (next: string) => {
    setChosen(next)
    calls.choose(kind, next)
  }
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <Choice id={id} value={devices.some(({ deviceId }) => deviceId === chosen) ? chosen : ''} onChoose={choose}>
        <option value="">{t('System default')}</option>
        {devices.map((device, at) => <option key={device.deviceId} value={device.deviceId}>{device.label || `${label} ${at + 1}`}</option>)}
      </Choice>
      {kind === 'videoinput' && devices.length === 0 && <p className="hint">{t('Turn the camera on to choose one.')}</p>}
    </div>
  )
}

function Choices() {
  const all = useDevices()
  return (
    <div className="stack call-devices">
      <DeviceChoice kind="audioinput" label={t('Microphone')} all={all} />
      {canChooseSpeaker() && <DeviceChoice kind="audiooutput" label={t('Loudspeaker')} all={all} />}
      {canFilm() && <DeviceChoice kind="videoinput" label={t('Camera')} all={all} />}
    </div>
  )
}

/** Lets the user choose microphone, loudspeaker and camera. */
export function DevicesDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Call settings')} description={t('This browser remembers your choice. While a device is unplugged, the default is used.')}>
      <Choices />
    </Dialog>
  )
}
