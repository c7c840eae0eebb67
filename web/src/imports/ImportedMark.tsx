import type { Message } from '../api/types'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

/** The sign on an imported message, wherever that is shown. It never passes for one that its author has signed. */
export function ImportedMark({ of: { imported } }: { of: Pick<Message, 'imported'> }) {
  if (imported === undefined) return null
  return <span className="imported-mark" role="img" aria-label={t('Imported')} title={t('Imported')}><Icon name="past" /></span>
}
