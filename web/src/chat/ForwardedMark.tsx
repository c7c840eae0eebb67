import { Icon } from '../ui/Icon'
import { t } from '../words/words'

/** Says that a message is a copy of another one. */
export function ForwardedMark() {
  return <p className="forwarded"><Icon name="forward" />{t('Forwarded')}</p>
}
