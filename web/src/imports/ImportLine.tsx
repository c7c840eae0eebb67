import type { Import } from '../api/imports'
import { usePersonName, useStore } from '../state/context'
import { Icon } from '../ui/Icon'
import { problemText } from '../words/fromNode'
import { t } from '../words/words'
import { extent, messengerOf } from './describe'
import { PastActions } from './PastActions'

/** The line of an import, at the end of the past. It says who imported it, and has its buttons. */
export function ImportLine({ chat: id, past }: { chat: string; past: Import }) {
  const chat = useStore((state) => state.rooms[id]?.chat)
  const nameOf = usePersonName()
  if (chat === undefined) return null
  const { by, mine = false, problem } = past
  const values = { name: nameOf(by ?? { name: '' }), messenger: messengerOf(past) }
  const title = past.source === '' ? t('Imported by {name}', values) : mine ? t('Imported from {messenger} by you', values) : t('Imported from {messenger} by {name}', values)
  const note = problem !== undefined ? problemText(problem) : past.message === undefined && t('Only you have it.')
  return (
    <div className="import-line" role="group" aria-label={title}>
      <p><Icon name="past" /> {title}</p>
      {problem === undefined && <p>{extent(past)}</p>}
      {note !== false && <p>{note}</p>}
      <PastActions chat={chat} past={past} />
    </div>
  )
}
