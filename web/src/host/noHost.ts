import type { Chat } from '../api/types'
import { harmlessName } from '../text/harmless'
import { formatList } from '../text/time'
import { t } from '../words/words'

/** Says whom a chat without a host waits for. */
export function noHostText({ mode, waiting_for: missing = [], waiting_count: needed = missing.length }: Chat): string {
  if (mode !== 'provisional' || missing.length === 0) return t('Choosing a host…')
  const names = missing.map((name) => harmlessName(name))
  if (needed === 1 || names.length === 1) return t('No host until {who} returns', { who: formatList(names, 'disjunction') })
  const who = formatList(names)
  return needed < names.length ? t('No host until {n} of {who} return', { n: needed, who }) : t('No host until {who} return', { who })
}
