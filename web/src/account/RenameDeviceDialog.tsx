import { useState } from 'react'
import type { Devices, OwnDevice } from '../api/types'
import { useSession } from '../state/context'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { useLastValue } from '../ui/useLastValue'
import { t } from '../words/words'
import { deviceName } from './deviceName'
import { useRequest } from './useRequest'

function NameForm({ device, onDone }: { device: OwnDevice; onDone: (devices: Devices) => void }) {
  const session = useSession()
  const [name, setName] = useState(device.name ?? '')
  const { problem, run } = useRequest()
  const save = () => run(async () => onDone(await session.api.renameDevice(device.device, name.trim())))
  return (
    <Form className="stack" isIncomplete={name.trim() === ''} onSubmit={save}>
      <Field label={t('Name of the device')} value={name} onChange={setName} autoComplete="off" />
      <ProblemText problem={problem} />
      <Submit>{t('Save')}</Submit>
    </Form>
  )
}

interface RenameDeviceDialogProps {
  device: OwnDevice | null
  onClose: () => void
  onDone: (devices: Devices) => void
}

/** Changes what the user calls one of their devices. */
export function RenameDeviceDialog({ device, onClose, onDone }: RenameDeviceDialogProps) {
  const shown = useLastValue(device)
  if (shown === null) return null
  const done = (devices: Devices) => {
    onDone(devices)
    onClose()
  }
  return (
    <Dialog open={device !== null} onClose={onClose} title={t('Rename {name}', { name: deviceName(shown) })} description={t('Only your own devices see this name.')} first="input">
      <NameForm key={shown.device} device={shown} onDone={done} />
    </Dialog>
  )
}
