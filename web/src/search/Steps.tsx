import { IconButton } from '../ui/Button'
import { t } from '../words/words'
import type { Hits } from './useHits'
import { isIndexing } from './useSearch'

function statusOf({ key, problem, hits: { length }, skipped, more, at, isShown }: Hits): string {
  if (key === '' || problem !== null) return ''
  if (length === 0 && isIndexing(skipped)) return t('Searching…')
  if (length === 0) return skipped.length === 0 ? t('No messages found.') : ''
  if (isShown) return t(more ? '{n} of more than {limit}' : '{n} of {limit}', { n: at + 1, limit: length })
  return t(more ? 'More than {n} messages found' : '{n} messages found', { n: length })
}

export const Count = ({ search }: { search: Hits }) => <p role="status" className="hint search-count">{statusOf(search)}</p>

/** Buttons for the previous and the next hit. They keep the focus, so that Enter steps on. */
export function Steps({ search: { canStep, step } }: { search: Hits }) {
  return (
    <span className="search-steps" data-keeps-focus>
      <IconButton label={t('Previous result')} keys="Shift+F3" icon="back" data-repeats aria-disabled={!canStep(-1)} onClick={() => step(-1)} />
      <IconButton label={t('Next result')} keys="F3" icon="next" data-repeats aria-disabled={!canStep(1)} onClick={() => step(1)} />
    </span>
  )
}
