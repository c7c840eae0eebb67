import { useEffect, useState } from 'react'
import { useSession } from '../state/context'
import { IconButton } from '../ui/Button'
import { t } from '../words/words'
import { listDevices } from './devices'

const facingOf = (camera: MediaDeviceInfo) => (camera as Partial<InputDeviceInfo>).getCapabilities?.().facingMode?.[0]

/** Returns the camera to switch to: one that faces the other way, or else the next. A phone has several on its back. */
export function nextCamera(cameras: readonly MediaDeviceInfo[], { deviceId, facingMode }: MediaTrackSettings): MediaDeviceInfo | undefined {
  const opposite = facingMode === undefined ? undefined : cameras.find((camera) => ![undefined, facingMode].includes(facingOf(camera)))
  return opposite ?? cameras[(cameras.findIndex((camera) => camera.deviceId === deviceId) + 1) % cameras.length]
}

/** Switches between the cameras while one is on. It shows only if there is another. */
export function SwitchCamera({ preview }: { preview: MediaStream }) {
  const { calls } = useSession()
  const [cameras, setCameras] = useState<MediaDeviceInfo[]>([])
  useEffect(() => {
    void listDevices().then((all) => setCameras(all.filter(({ kind }) => kind === 'videoinput')))
  }, [preview])
  const change = () => {
    const next = nextCamera(cameras, preview.getTracks()[0]?.getSettings() ?? {})
    if (next !== undefined) calls.choose('videoinput', next.deviceId)
  }
  return cameras.length < 2 ? null : <IconButton label={t('Switch camera')} icon="flip" onClick={change} />
}
