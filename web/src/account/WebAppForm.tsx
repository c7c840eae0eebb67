import { useEffect, useRef, useState } from 'react'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { useRequest } from './useRequest'

interface WebAppFormProps {
  address: string
  hint: string
  onSave: (address: string) => Promise<unknown>
}

/** Edits an address of the browser app. The node validates it. */
export function WebAppForm({ address, hint, onSave }: WebAppFormProps) {
  const [typed, setTyped] = useState<string | null>(null)
  const { problem, run } = useRequest()
  const form = useRef<HTMLFormElement>(null)
  useEffect(() => {
    if (problem !== null) form.current?.scrollIntoView?.({ block: 'nearest' }) // it may be the last row of a panel
  }, [problem])
  const save = () => run(async () => {
    if (typed !== null) await onSave(typed.trim())
    setTyped(null)
  })
  return (
    <Form ref={form} className="stack" onSubmit={save}>
      <Field
        label={t('Address of the browser app')}
        hint={hint}
        dir="ltr" placeholder="https://…" inputMode="url" autoComplete="off" autoCapitalize="none" spellCheck={false}
        value={typed ?? address} onChange={setTyped}
      />
      <ProblemText problem={problem} />
      {typed !== null && <Submit look="plain">{t('Save')}</Submit>}
    </Form>
  )
}
