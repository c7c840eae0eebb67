import { useState } from 'react'
import { Form, Submit } from '../ui/Form'
import { t, type Text } from '../words/words'

const UNITS: readonly [Text, number][] = [['minutes', 60], ['hours', 3_600], ['days', 86_400], ['weeks', 604_800]]

/** The node rejects longer times: a year. */
const SECONDS_LIMIT = 31_536_000

/** A time as a whole number of minutes, hours, days or weeks. */
export function CustomTimer({ seconds, onSave }: { seconds: number; onSave: (seconds: number) => void }) {
  const [, begin] = UNITS.findLast(([, length]) => seconds > 0 && seconds % length === 0) ?? ['hours', 3_600]
  const [count, setCount] = useState(seconds === 0 ? '' : String(Math.max(1, Math.round(seconds / begin))))
  const [unit, setUnit] = useState(begin)
  const wanted = Number(count) * unit
  const good = Number.isInteger(Number(count)) && wanted > 0 && wanted <= SECONDS_LIMIT
  const obstacle = good || count === '' ? undefined : t('Choose a whole number, and at most a year.')
  return (
    <Form className="custom-timer" isIncomplete={count === ''} obstacle={obstacle} onSubmit={() => wanted !== seconds && onSave(wanted)}>
      <input className="input" aria-label={t('Number')} type="number" inputMode="numeric" min="1" step="1" value={count} onChange={(event) => setCount(event.target.value)} />
      <select className="input" aria-label={t('Unit')} value={unit} onChange={(event) => setUnit(Number(event.target.value))}>
        {UNITS.map(([words, length]) => <option key={words} value={length}>{t(words)}</option>)}
      </select>
      <Submit look="plain">{t('Set')}</Submit>
    </Form>
  )
}
