import type { Import } from '../api/imports'
import type { Chat } from '../api/types'
import { formatDuration } from '../text/time'
import { t } from '../words/words'
import { wholeOf } from './describe'

/** Warns before an import is shared in a chat whose messages disappear. */
export function TimerWarning({ chat, past }: { chat: Chat; past: Import }) {
  const seconds = chat.settings.disappear_after_s
  if (seconds === 0) return null
  const values = { n: wholeOf(past).messages, time: formatDuration(seconds) }
  return <p className="inline-problem" role="alert">{t('For the others, all imported messages ({n}) disappear after {time}. You keep yours.', values)}</p>
}
