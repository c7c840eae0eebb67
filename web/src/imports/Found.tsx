import { useId, useState } from 'react'
import type { DateOrder, Import, NewImport } from '../api/imports'
import type { Chat } from '../api/types'
import { LeftOut } from '../files/LeftOut'
import { usePersonName } from '../state/context'
import { people } from '../state/people'
import { canPost } from '../state/rights'
import { harmlessName } from '../text/harmless'
import { formatNumber } from '../text/time'
import { Button } from '../ui/Button'
import { Fold } from '../ui/Fold'
import { Form, Submit } from '../ui/Form'
import { t } from '../words/words'
import { messengerOf, period, wholeOf } from './describe'
import { OverLimit, Unused } from './FilesLeftOut'
import { LaterGuests } from './LaterGuests'
import { TimerWarning } from './TimerWarning'
import { useImports } from './useImports'

/** So many names are listed at first, and added each time. */
const NAMES = 10

const ORDERS = { dmy: 'Day, month, year', mdy: 'Month, day, year', ymd: 'Year, month, day' } as const

const REASONS = {
  notice: 'Lines of the messenger itself', deleted: 'Deleted messages', empty: 'Messages without content', heading: 'Lines before the first message',
  present: 'Messages that this chat already has',
} as const

/** Says what else an export has, and shows what is left out. */
function Details({ found }: { found: Import }) {
  const { known = 0, left_out: leftOut = [] } = found
  return (
    <ul className="import-counts">
      {known > 0 && <li className="hint">{t('Imported earlier: {n}', { n: known })}</li>}
      <li className="hint">{t('Reactions and quotes are not imported.')}</li>
      {leftOut.map(({ reason, count, lines }) => (
        <li key={reason}>
          <Fold title={t('Left out: {what} ({n})', { what: t(REASONS[reason]), n: count })}>
            <ul className="import-lines">{lines.map(({ number, text }) => <li key={number} dir="auto">{text}</li>)}</ul>
          </Fold>
        </li>
      ))}
    </ul>
  )
}

const comparable = (name: string) => name.normalize('NFC').replace(/^~\s*/u, '').trim().toLowerCase()
const firstName = (name: string) => comparable(name).split(' ')[0]

/** Matches each name to the member that an earlier import has chosen, or else to the only member of that name or first name. */
function matchNames(chat: Chat, found: Import): Map<string, string> {
  const all = people(chat, chat.me)
  return new Map(found.authors.flatMap(({ name, account }) => {
    const earlier = all.find((person) => person.account === account)
    const isOnlyWithFirstName = found.authors.filter((other) => firstName(other.name) === firstName(name)).length === 1
    const namesakes = all.filter(({ primary }) => comparable(primary.name) === comparable(name) || (isOnlyWithFirstName && comparable(primary.name) === firstName(name)))
    const match = earlier ?? (namesakes.length === 1 ? namesakes[0] : undefined)
    return match === undefined ? [] : [[name, match.account] as const]
  }))
}

function Names({ chat, found, members, onChange }: { chat: Chat; found: Import; members: ReadonlyMap<string, string>; onChange: (name: string, account: string) => void }) {
  const nameOf = usePersonName()
  const [count, setCount] = useState(NAMES)
  const options = people(chat, chat.me).map(({ account, primary, you }) => <option key={account} value={account}>{you ? t('You') : nameOf(primary)}</option>)
  return (
    <div className="import-part">
      {found.authors.slice(0, count).map(({ name, messages }) => (
        <label key={name} className="import-name">
          <span><bdi>{harmlessName(name)}</bdi> <span className="hint">({formatNumber(messages)})</span></span>
          <select className="input" value={members.get(name) ?? ''} onChange={(event) => onChange(name, event.target.value)}>
            <option value="">{t('No member')}</option>
            {options}
          </select>
        </label>
      ))}
      {found.authors.length > count && <Button look="quiet" onClick={() => setCount(count + NAMES)}>{t('More names ({n})', { n: found.authors.length - count })}</Button>}
    </div>
  )
}

interface FoundProps {
  chat: Chat
  found: Import
  onImport: (how: NewImport) => void
  onCancel: () => void
}

/** Shows what an export has, and asks what only the user knows. */
export function Found({ chat, found, onImport, onCancel }: FoundProps) {
  const id = useId()
  const [dates, setDates] = useState<DateOrder>()
  const [members, setMembers] = useState<ReadonlyMap<string, string>>(() => matchNames(chat, found))
  const mayShare = canPost(chat, chat.me)
  const isAddition = found.known !== undefined
  const continuesShared = useImports(chat.id, isAddition).imports?.every((one) => one.message !== undefined) === true
  const [chosenShare, setShare] = useState<boolean>()
  const share = mayShare && (chosenShare ?? (continuesShared || people(chat, chat.me).length === 1))
  const lacksDates = found.dates !== undefined && dates === undefined
  const addsNothing = found.existing === true && !share
  const missing = found.missing - (found.over_limit?.count ?? 0)
  return (
    <Form className="stack" isIncomplete={lacksDates} obstacle={addsNothing ? t('All of this is imported already.') : undefined} onSubmit={() => onImport({ dates, members, share })}>
      <ul className="import-counts">
        <li><strong>{t(isAddition ? '{n} new messages from {messenger}' : '{n} messages from {messenger}', { n: found.messages, messenger: messengerOf(found) })}</strong></li>
        {found.files > 0 && <li>{t('{n} pictures, voice messages or other files', { n: found.files })}</li>}
        {missing > 0 && <li>{t('{n} files are missing in the export.', { n: missing })}</li>}
        {found.dates === undefined && <li>{period(found)}</li>}
      </ul>
      {found.existing === true && share && <p><strong>{t('All of this is imported already.')}</strong></p>}
      <OverLimit found={found} />
      <Unused found={found} />
      {found.overlaps === true && <p><strong>{t('Another import has the same days, so messages may show twice.')}</strong></p>}
      {found.dates !== undefined && (
        <fieldset className="import-part">
          <legend>{t('Which dates are right?')}</legend>
          {found.dates.map((reading) => (
            <label key={reading.order} className="check">
              <input type="radio" name={id} required checked={dates === reading.order} onChange={() => setDates(reading.order)} />
              <span>{period(reading)} <span className="hint">({t(ORDERS[reading.order])})</span></span>
            </label>
          ))}
        </fieldset>
      )}
      {mayShare && (
        <label className="check">
          <input type="checkbox" checked={share} onChange={(event) => setShare(event.target.checked)} />
          {t('Share it with the members')}
        </label>
      )}
      {share && isAddition && <p className="hint">{t('They get the whole export: {n} messages.', { n: wholeOf(found).messages })}</p>}
      {share && <LaterGuests chat={chat} />}
      {share && <TimerWarning chat={chat} past={found} />}
      {share && <LeftOut chat={chat.id} size={found.size ?? 0} />}
      <div className="import-part">
        {found.existing !== true && (
          <Fold title={t('Who is who')}>
            <Names chat={chat} found={found} members={members} onChange={(name, account) => setMembers(new Map(members).set(name, account))} />
          </Fold>
        )}
        <Fold title={found.skipped > 0 ? t('Details, and what is left out') : t('Details')}><Details found={found} /></Fold>
      </div>
      <div className="dialog-actions">
        <Button onClick={onCancel}>{t('Cancel')}</Button>
        <Submit>{t('Import')}</Submit>
      </div>
    </Form>
  )
}
