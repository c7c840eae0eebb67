import { useState } from 'react'
import { useRequest } from '../account/useRequest'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

/** The node refuses longer names. */
const NAME_LIMIT = 40

interface NameProps {
  /** The name that the folder has; none for a new one. */
  name?: string
  onSave: (name: string) => Promise<unknown>
  onClose: () => void
}

function NameForm({ name: old = '', onSave, onClose }: NameProps) {
  const [name, setName] = useState(old)
  const { problem, run } = useRequest()
  const submit = () => run(() => onSave(name.trim()).then(onClose))
  return (
    <Form className="stack" isIncomplete={name.trim() === ''} onSubmit={submit}>
      <Field label={t('Name of the folder')} hint={t('Only you see your folders, on all your devices.')} value={name} onChange={setName} maxLength={NAME_LIMIT} autoComplete="off" required />
      <ProblemText problem={problem} />
      <div className="dialog-actions">
        <Button onClick={onClose}>{t('Cancel')}</Button>
        <Submit>{t('Save')}</Submit>
      </div>
    </Form>
  )
}

/** Asks for the name of a folder. */
export function NameDialog({ open, last, ...props }: NameProps & { open: boolean; last?: string }) {
  return <Dialog open={open} onClose={props.onClose} title={props.name === undefined ? t('New folder') : t('Rename folder')} first="input" last={last}><NameForm {...props} /></Dialog>
}
