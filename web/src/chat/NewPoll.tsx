import { useId, useState } from 'react'
import { useSession } from '../state/context'
import { directionOfField } from '../text/direction'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { t } from '../words/words'

/** Limits of the node. */
const OPTION_LIMIT = 30
const QUESTION_CHARACTERS = 500

/** Returns the lines that say something, each once. */
const linesOf = (text: string) => [...new Set(text.split('\n').map((line) => line.trim()).filter((line) => line !== ''))]

const KINDS = ['one', 'several', 'claim'] as const
type Kind = (typeof KINDS)[number]

interface Draft {
  question: string
  lines: string
  kind: Kind
  places: string
}

const EMPTY: Draft = { question: '', lines: '', kind: 'one', places: '1' }

function PollForm({ chat, draft, onChange, onDone }: { chat: string; draft: Draft; onChange: (draft: Draft) => void; onDone: () => void }) {
  const session = useSession()
  const { question, lines, kind, places } = draft
  const change = (part: Partial<Draft>) => onChange({ ...draft, ...part })
  const id = useId()
  const options = linesOf(lines)
  const names: Record<Kind, string> = { one: t('One answer each'), several: t('Several answers'), claim: t('First come, first served') }
  const obstacle = options.length > OPTION_LIMIT ? t('A poll has at most {n} options.', { n: OPTION_LIMIT }) : undefined
  const send = async () => {
    const more = kind === 'claim' ? { kind: 'claim' as const, limit: Number(places) } : { kind: 'vote' as const, several: kind === 'several' }
    if (await session.attempt(session.api.sendPoll(chat, crypto.randomUUID(), { question: question.trim(), options, ...more }))) onDone()
  }
  return (
    <Form className="stack" isIncomplete={question.trim() === '' || options.length === 0} obstacle={obstacle} onSubmit={send}>
      <Field label={t('Question or title')} value={question} onChange={(typed) => change({ question: typed })} maxLength={QUESTION_CHARACTERS} required />
      <div className="field">
        <label htmlFor={id}>{t('Options, one on each line')}</label>
        <textarea id={id} className="input" rows={4} dir={directionOfField(lines)} value={lines} onChange={(event) => change({ lines: event.target.value })} required />
      </div>
      <fieldset className="poll-kinds">
        <legend className="visually-hidden">{t('How people can choose')}</legend>
        {KINDS.map((each) => (
          <label key={each}><input type="radio" name={id} checked={kind === each} onChange={() => change({ kind: each })} /> {names[each]}</label>
        ))}
      </fieldset>
      {kind === 'claim' && <Field label={t('How many people can have each option')} type="number" min={1} max={1000} value={places} onChange={(typed) => change({ places: typed })} required />}
      <Submit>{t('Send')}</Submit>
    </Form>
  )
}

/** The dialog that sends a poll, or a list from which members claim things. Closing it keeps what was typed. */
export function NewPoll({ chat, open, onClose }: { chat: string; open: boolean; onClose: () => void }) {
  const [draft, setDraft] = useState(EMPTY)
  const sent = () => {
    setDraft(EMPTY)
    onClose()
  }
  return (
    <Dialog open={open} onClose={onClose} title={t('New poll or list')} first="input" last=".composer-field">
      <PollForm chat={chat} draft={draft} onChange={setDraft} onDone={sent} />
    </Dialog>
  )
}
