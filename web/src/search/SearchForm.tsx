import { type KeyboardEvent, type ReactNode, type UIEvent, useEffect, useId } from 'react'
import { directionOfField } from '../text/direction'
import { Button } from '../ui/Button'
import { isComposing } from '../ui/composing'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { CatchingUp } from './CatchingUp'
import { FilterFold } from './Filters'
import { Result } from './Result'
import { LeftOut } from './LeftOut'
import { Count } from './Steps'
import { type Hits, keyOf } from './useHits'

/** More hits are loaded within this distance from the end of the list. */
const EARLY_PX = 400

interface SearchFormProps {
  search: Hits
  /** Called when a hit is shown in its chat. */
  onShown?: () => void
  /** Buttons beside the number of hits. */
  children?: ReactNode
}

/** What follows the last hit: a way to more of them. */
function Further({ search }: { search: Hits }) {
  const { key, hits, more, problem, isStale, loadMore, filters } = search
  if (loadMore !== undefined) return <Button look="quiet" onClick={loadMore}>{t('More results')}</Button>
  if (key === '' || isStale || problem !== null) return null
  if (more) return <p className="hint">{t('To find older ones, add a word or a filter.')}</p>
  if (hits.length > 0 || search.everywhere) return null
  return <Button look="quiet" onClick={() => search.setFilters({ ...filters, everywhere: true })}>{t('Search all chats')}</Button>
}

/** The field, the filters and the hits. */
export function SearchForm({ search, onShown, children }: SearchFormProps) {
  const { hits, at, words, problem } = search
  const id = useId()
  useEffect(() => void document.getElementById(`${id}-${at}`)?.scrollIntoView?.({ block: 'nearest' }), [id, at, search.key])

  const choose = (place: number) => search.show(place) && onShown?.()
  const pressed = (event: KeyboardEvent) => {
    if (isComposing(event.nativeEvent) || event.altKey) return
    if (event.key === 'ArrowDown') search.point(at + 1)
    else if (event.key === 'ArrowUp') search.point(at - 1)
    else if (event.key === 'Enter') choose(at)
    else if (event.key !== 'Escape') return // a browser would empty the field
    event.preventDefault()
  }
  const scrolled = ({ currentTarget: box }: UIEvent) => {
    if (box.scrollHeight - box.scrollTop - box.clientHeight < EARLY_PX) search.loadMore?.()
  }
  return (
    <div className="search">
      <input
        className="input" type="search" role="combobox" aria-label={t('Words in a message')} placeholder={t('Words in a message')} aria-expanded="true"
        aria-controls={id} aria-activedescendant={hits[at] === undefined ? undefined : `${id}-${at}`} value={words} dir={directionOfField(words)}
        onChange={(event) => search.setWords(event.target.value)} onKeyDown={pressed}
      />
      <FilterFold filters={search.filters} onChange={search.setFilters} />
      <div className="search-line"><Count search={search} />{hits.length > 0 && children}</div>
      <ProblemText problem={problem} />
      {problem === null && search.key !== '' && <LeftOut skipped={search.skipped} />}
      {search.key !== '' && <CatchingUp everywhere={search.everywhere} />}
      <div role="listbox" id={id} aria-label={t('Messages')} className="search-list" onScroll={scrolled}>
        {hits.map((hit, place) => (
          <div key={keyOf(hit)} role="option" id={`${id}-${place}`} aria-selected={place === at} tabIndex={-1} className="search-hit" onClick={() => choose(place)} onKeyDown={pressed}>
            <Result hit={hit} withChat={search.everywhere} />
          </div>
        ))}
      </div>
      <Further search={search} />
    </div>
  )
}
