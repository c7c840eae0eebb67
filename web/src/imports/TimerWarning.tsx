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
  return <p className="inline-problem" role="alert">{t('All imported messages ({n}) then disappear after {time}, also for you. To keep them, turn off disappearing messages first.', values)}</p>
}
