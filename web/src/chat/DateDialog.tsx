import { useState } from 'react'
import { dayKey } from '../text/time'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { t } from '../words/words'

interface DateDialogProps {
  open: boolean
  onClose: () => void
  /** Gets the start of the day in local time. */
  onChoose: (day: Date) => void
}

/** Asks for the date to jump to. */
export function DateDialog({ open, onClose, onChoose }: DateDialogProps) {
  const [day, setDay] = useState('')
  const choose = () => {
    onClose()
    onChoose(new Date(`${day}T00:00`))
  }
  return (
    <Dialog open={open} onClose={onClose} title={t('Jump to a date')} first="input">
      <Form className="stack" isIncomplete={day === ''} onSubmit={choose}>
        <Field label={t('Date')} type="date" value={day} max={dayKey(new Date().toISOString())} onChange={setDay} required />
        <Submit>{t('Show messages')}</Submit>
      </Form>
    </Dialog>
  )
}
