import type { Import } from '../api/imports'
import type { Problem } from '../api/types'
import { mayTellPlace } from '../files/place'
import { formatDate } from '../text/time'
import { t } from '../words/words'

/** What the user reads before sharing an import with files. */
export const placeHint = () => t('DeMes removes where photos and videos were taken. In damaged files and rare formats, it can’t.')

/** Returns the warning after sharing; null if there is none. */
export const placeWarning = ({ place }: Import): Problem | null =>
  mayTellPlace(place) ? { code: 'bad-input', title: t('Some files may tell where they were taken'), detail: t('To take them back, delete the imported chat for everyone.') } : null

const MESSENGERS: Partial<Record<Import['source'], string>> = { telegram: 'Telegram', demes: 'DeMes' }

export const messengerOf = ({ source }: Pick<Import, 'source'>) => MESSENGERS[source] ?? 'WhatsApp'

/** Says from when to when a chat went. */
export function period(days: Pick<Import, 'first' | 'last'>): string {
  const [first, last] = [formatDate(days.first ?? ''), formatDate(days.last ?? '')]
  return first === last ? first : t('{first} to {last}', { first, last })
}

/** Describes all messages of an import, also those that earlier ones had. */
export const wholeOf = (past: Import) => past.whole ?? past

/** Tells an import from the others of its chat. */
export const extent = (past: Import) => `${t('{n} imported messages', { n: wholeOf(past).messages })} · ${period(wholeOf(past))}`
