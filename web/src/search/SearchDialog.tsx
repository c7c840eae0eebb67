import { createElement, type KeyboardEvent, useEffect, useId, useState } from 'react'
import type { Hit, SearchQuery } from '../api/types'
import { useSession, useStore, usePersonName } from '../shell/context'
import { chatTitle } from '../state/directory'
import { people } from '../state/people'
import { ownDevice, selectedRoom } from '../state/state'
import { directionOf } from '../text/direction'
import { dayKey, shortTime } from '../text/time'
import { isComposing } from '../ui/composing'
import { Dialog } from '../ui/Dialog'
import { ProblemText } from '../ui/ProblemText'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'
import { useSearch } from './useSearch'

/** The place, the person, the days and the files that narrow a search. */
interface Filters {
  everywhere: boolean
  from: string
  since: string
  until: string
  files: boolean
}

type FilterProps = { filters: Filters; onChange: (next: Filters) => void }

function InChat({ filters, onChange }: FilterProps) {
  const room = useStore(selectedRoom)
  const node = useStore((state) => state.node)
  const nameOf = usePersonName()
  if (room === null) return null
  return (
    <>
      <select className="input" aria-label={t('Search in')} value={String(filters.everywhere)} onChange={(event) => onChange({ ...filters, everywhere: event.target.value === 'true' })}>
        <option value="false">{t('This chat')}</option>
        <option value="true">{t('All chats')}</option>
      </select>
      <select className="input" aria-label={t('Written by')} value={filters.from} onChange={(event) => onChange({ ...filters, from: event.target.value })}>
        <option value="">{t('Everyone')}</option>
        {people(room.chat, ownDevice(room.chat, node)).map((person) => (
          <option key={person.primary.account} value={person.primary.account}>{person.you ? t('You') : nameOf(person.primary)}</option>
        ))}
      </select>
    </>
  )
}

function FilterRow({ filters, onChange }: FilterProps) {
  const day = (name: 'since' | 'until', label: string) => (
    <label className="search-day">
      <span>{label}</span>
      <input
        className="input" type="date" value={filters[name]} max={dayKey(new Date().toISOString())}
        onChange={(event) => onChange({ ...filters, [name]: event.target.value })}
      />
    </label>
  )
  return (
    <div className="search-filters">
      <InChat filters={filters} onChange={onChange} />
      <div className="search-days">
        {day('since', t('Since'))}
        {day('until', t('Until'))}
      </div>
      <label className="search-files">
        <input type="checkbox" checked={filters.files} onChange={(event) => onChange({ ...filters, files: event.target.checked })} /> {t('With files')}
      </label>
    </div>
  )
}

/** Returns the begin of a day, or of one after it, as the node reads it. */
function beginOf(day: string, after = 0): string | undefined {
  if (day === '') return undefined
  const at = new Date(`${day}T00:00`)
  at.setDate(at.getDate() + after)
  return at.toISOString()
}

function queryOf(words: string, chat: string | null, { everywhere, from, since, until, files }: Filters): SearchQuery {
  return {
    q: words, chat: everywhere ? undefined : chat ?? undefined, from: from || undefined, since: beginOf(since), before: beginOf(until, 1), files: files || undefined,
  }
}

/** A message in a list of messages from anywhere. */
export function Result({ hit, withChat }: { hit: Hit; withChat: boolean }) {
  const title = useStore((state) => {
    const room = state.rooms[hit.chat]
    return room === undefined ? '' : chatTitle(state.rooms, room.chat)
  })
  const nameOf = usePersonName()
  return (
    <>
      <span className="search-about">
        <bdi>{nameOf(hit.author)}</bdi>
        {withChat && <bdi>{title}</bdi>}
        <time dateTime={hit.sent_at}>{shortTime(hit.sent_at, Date.now())}</time>
      </span>
      <span className="search-text" dir={directionOf(hit.parts.map((part) => part.text).join(''))}>{hit.parts.map((part, at) => createElement(part.found === true ? 'mark' : 'span', { key: at }, part.text))}</span>
    </>
  )
}

function Search({ onClose }: { onClose: () => void }) {
  const session = useSession()
  const chat = useStore((state) => state.selected)
  const [words, setWords] = useState('')
  const [filters, setFilters] = useState<Filters>({ everywhere: chat === null, from: '', since: '', until: '', files: false })
  const id = useId()
  const { hits, problem, query: searched } = useSearch(queryOf(words, chat, filters))
  // The place belongs to these results: with new ones, the first is marked in the same render.
  const [mark, setMark] = useState({ hits, place: 0 })
  const at = mark.hits === hits ? mark.place : 0
  const setAt = (place: number) => setMark({ hits, place })
  useEffect(() => void document.getElementById(`${id}-${at}`)?.scrollIntoView?.({ block: 'nearest' }), [id, at])

  const choose = (hit: Hit | undefined) => {
    if (hit === undefined) return
    onClose()
    session.showMessage(hit.chat, hit.message, hit.position)
  }
  const pressed = (event: KeyboardEvent) => {
    if (isComposing(event.nativeEvent)) return
    const by = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0
    if (by !== 0) setAt((at + by + hits.length) % Math.max(1, hits.length))
    else if (event.key === 'Enter') choose(hits[at])
    else return
    event.preventDefault()
  }
  const filterRow = <FilterRow filters={filters} onChange={setFilters} /> // above a keyboard, it would leave no room for results
  const asked = searched.q !== undefined && problem === null
  return (
    <div className="search">
      <input
        className="input" type="search" role="combobox" aria-label={t('Words in a message')} placeholder={t('Words in a message')} aria-expanded="true"
        aria-controls={id} aria-activedescendant={hits[at] === undefined ? undefined : `${id}-${at}`} value={words}
        onChange={(event) => setWords(event.target.value)} onKeyDown={pressed}
      />
      {isTouchScreen() ? <details><summary>{t('Filters')}</summary>{filterRow}</details> : filterRow}
      <div role="listbox" id={id} aria-label={t('Messages')} className="search-list">
        {hits.map((hit, place) => (
          <div
            key={hit.chat + hit.message} role="option" id={`${id}-${place}`} aria-selected={place === at} tabIndex={-1} className="search-hit"
            onPointerMove={() => setAt(place)} onClick={() => choose(hit)} onKeyDown={pressed}
          >
            <Result hit={hit} withChat={filters.everywhere} />
          </div>
        ))}
      </div>
      {problem !== null && <ProblemText problem={problem} />}
      <p role="status" className="hint">{asked && (hits.length === 0 ? t('No messages found.') : t('{n} messages found', { n: hits.length }))}</p>
    </div>
  )
}

/** Finds messages in this chat or in all, and jumps to them. */
export function SearchDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Search messages')} first="input">
      <Search onClose={onClose} />
    </Dialog>
  )
}
