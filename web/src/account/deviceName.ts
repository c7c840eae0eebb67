import type { OwnDevice } from '../api/types'
import { harmlessName } from '../text/harmless'
import { t } from '../words/words'

/** How much of a device's id to show. `demes device revoke` accepts it too. */
const SHORT = 8

/** What a device is called apart from its name, which several may share. */
export function deviceLabel(device: OwnDevice): string {
  return device.this === true ? t('This device') : t('Device {id}', { id: device.device.slice(0, SHORT) })
}

export function deviceName(device: OwnDevice): string {
  return device.name === undefined ? deviceLabel(device) : harmlessName(device.name)
}
