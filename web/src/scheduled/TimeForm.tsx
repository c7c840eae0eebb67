import { useId, useState } from 'react'
import { useRequest } from '../account/useRequest'
import { directionOfField } from '../text/direction'
import { dayKey, fullTime } from '../text/time'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

const HOUR_MS = 3_600_000
const MORNING = 8

/** Returns a time as the field has it: local, and to the minute. */
const inField = (at: Date) => `${dayKey(at.toISOString())}T${at.toTimeString().slice(0, 5)}`

function tomorrowMorning(): Date {
  const now = new Date()
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + 1, MORNING)
}

interface TimeFormProps {
  text: string
  /** The time that the message has. */
  at?: string | undefined
  action: string
  /** Gets the time in RFC 3339. That is `at` if the user has left it alone. */
  onSubmit: (text: string, at: string) => Promise<void>
  onCancel: () => void
}

/** Asks for the text and the time of a scheduled message. */
export function TimeForm({ text: given, at, action, onSubmit, onCancel }: TimeFormProps) {
  const id = useId()
  const [text, setText] = useState(given)
  const [initial] = useState(() => inField(new Date(at ?? Date.now() + HOUR_MS)))
  const [time, setTime] = useState(initial)
  const { problem, run } = useRequest()
  const date = new Date(time)
  const chosen = at !== undefined && time === initial ? at : date.getTime() > Date.now() ? date.toISOString() : null
  const submit = () => chosen !== null && run(() => onSubmit(text.trim(), chosen))
  return (
    <Form className="stack" isIncomplete={text.trim() === ''} obstacle={chosen === null ? t('Choose a time in the future.') : undefined} onSubmit={submit}>
      <div className="field">
        <label htmlFor={id}>{t('Text')}</label>
        <textarea id={id} className="input" rows={3} dir={directionOfField(text)} value={text} onChange={(event) => setText(event.target.value)} required />
      </div>
      <Field label={t('Send at')} type="datetime-local" value={time} onChange={setTime} hint={chosen === null ? undefined : fullTime(chosen)} required />
      <div className="scheduled-actions">
        <Button onClick={() => setTime(inField(new Date(Date.now() + HOUR_MS)))}>{t('In an hour')}</Button>
        <Button onClick={() => setTime(inField(tomorrowMorning()))}>{t('Tomorrow morning')}</Button>
      </div>
      <p className="hint">{t('DeMes must be running then, on the device on which you wrote the message. If it is over an hour late, it asks you first.')}</p>
      <ProblemText problem={problem} />
      <div className="dialog-actions">
        <Button onClick={onCancel}>{t('Cancel')}</Button>
        <Submit>{action}</Submit>
      </div>
    </Form>
  )
}
