import type { SearchQuery } from '../api/types'
import { usePersonName, useStore } from '../state/context'
import { people } from '../state/people'
import { ownDevice, selectedRoom } from '../state/state'
import { dayKey } from '../text/time'
import { Fold } from '../ui/Fold'
import { t } from '../words/words'

/** The place, the person, the days and the files that narrow a search. */
export interface Filters {
  everywhere: boolean
  from: { account: string; name: string } | null
  since: string
  until: string
  files: boolean
}

export const NO_FILTERS: Filters = { everywhere: false, from: null, since: '', until: '', files: false }

type FilterProps = { filters: Filters; onChange: (next: Filters) => void }

function Author({ filters, onChange }: FilterProps) {
  const room = useStore(selectedRoom)
  const node = useStore((state) => state.node)
  const nameOf = usePersonName()
  const { from } = filters
  const members = room === null ? [] : people(room.chat, ownDevice(room.chat, node))
  const choices = members.map(({ primary, you }) => ({ account: primary.account, name: you ? t('You') : nameOf(primary) }))
  if (from !== null && !choices.some(({ account }) => account === from.account)) choices.push(from) // chosen in another chat
  if (choices.length === 0) return null
  const choose = (chosen: string) => onChange({ ...filters, from: choices.find(({ account }) => account === chosen) ?? null })
  return (
    <select className="input" aria-label={t('Written by')} value={from?.account ?? ''} onChange={(event) => choose(event.target.value)}>
      <option value="">{t('Everyone')}</option>
      {choices.map(({ account, name }) => <option key={account} value={account}>{name}</option>)}
    </select>
  )
}

/** The filters, folded away. Their title counts those that are set. */
export function FilterFold({ filters, onChange }: FilterProps) {
  const inChat = useStore((state) => state.selected !== null)
  const n = [inChat && filters.everywhere, filters.from, filters.since, filters.until, filters.files].filter(Boolean).length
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
    <Fold title={n === 0 ? t('Filters') : t('Filters ({n})', { n })}>
      <div className="search-filters">
        {inChat && (
          <select className="input" aria-label={t('Search in')} value={String(filters.everywhere)} onChange={(event) => onChange({ ...filters, everywhere: event.target.value === 'true' })}>
            <option value="false">{t('This chat')}</option>
            <option value="true">{t('All chats')}</option>
          </select>
        )}
        <Author filters={filters} onChange={onChange} />
        <div className="search-days">
          {day('since', t('Since'))}
          {day('until', t('Until'))}
        </div>
        <label className="search-files">
          <input type="checkbox" checked={filters.files} onChange={(event) => onChange({ ...filters, files: event.target.checked })} /> {t('With files')}
        </label>
      </div>
    </Fold>
  )
}

/** Returns the begin of a day, or of one after it, as the node reads it. */
function beginOf(day: string, after = 0): string | undefined {
  const at = new Date(`${day}T00:00`)
  at.setDate(at.getDate() + after)
  return day === '' || Number.isNaN(at.getTime()) ? undefined : at.toISOString()
}

export function queryOf(words: string, chat: string | null, { everywhere, from, since, until, files }: Filters): SearchQuery {
  return {
    q: words, chat: everywhere ? undefined : chat ?? undefined, from: from?.account, since: beginOf(since), before: beginOf(until, 1), files: files || undefined,
  }
}
