import type { Import } from '../api/imports'
import type { Problem } from '../api/types'
import { formatDate } from '../text/time'
import { t } from '../words/words'

/** Says that an import was shared without some of its files; null if it has all. */
export const placeWarning = ({ place }: Import): Problem | null =>
  place === 'unsure' ? { code: 'bad-input', title: t('Some files may tell where they were taken'), detail: t('They were not shared.') } : null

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
