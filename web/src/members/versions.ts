/** What the page says about members whose DeMes is another release than this one. */
import type { Member } from '../api/types'
import { t } from '../words/words'

/** Says why none of a person's devices can connect; null if that is not because of their version. */
export function whyApart(devices: readonly Member[]): string | null {
  const apart = devices.filter((device) => device.incompatible === true)
  if (apart.length === 0 || devices.some((device) => device.online)) return null
  return apart.some((device) => device.release === 'newer') ? t('can’t connect until you update DeMes') : t('can’t connect until they update DeMes')
}

/** A further line about a person's versions; null if there is nothing to say, or whyApart says it. */
export function versionNote(devices: readonly Member[]): string | null {
  if (whyApart(devices) !== null) return null
  if (devices.some((device) => device.release === 'newer')) return t('uses a newer version of DeMes')
  return devices.some((device) => device.incompatible === true) ? t('one device has to be updated') : null
}
