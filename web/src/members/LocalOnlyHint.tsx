import { t } from '../words/words'
import { isLocalOnly, useNetwork } from './useNetwork'

/** Says so if the invite link only works on the local network. */
export function LocalOnlyHint() {
  if (!isLocalOnly(useNetwork())) return null
  return <p className="hint">{t('Right now, this link only works on your network. Other people can join once a member they can reach is online.')}</p>
}
