/** The words for a message that stands for a call. */
import type { Message } from '../api/types'
import { lengthText } from '../files/kinds'
import { t } from '../words/words'

type Line = Pick<Message, 'call' | 'mine'>

export const isMissed = ({ call, mine }: Line, goesOn: boolean | undefined) =>
  goesOn === false && mine !== true && call?.joined !== true && call?.declined !== true && call?.merged !== true

/** `goesOn` is undefined where that is not known. */
export function callText(line: Line, goesOn?: boolean): string {
  const { answered, declined, merged, length_ms: ms } = line.call ?? {}
  if (goesOn === true) return t('Ongoing call')
  if (merged === true && answered !== true) return t('Called at the same time')
  if (declined === true) return t('Declined call')
  if (isMissed(line, goesOn)) return t('Missed call')
  if (ms !== undefined) return `${t('Call ended')} (${lengthText(ms)})`
  if (goesOn === undefined) return t('Call')
  return answered === true ? t('Call ended') : t('Call, no answer')
}
