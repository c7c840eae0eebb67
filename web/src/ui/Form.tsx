/** The page's forms. Each submits once at a time, and says why it cannot. */
import { type ComponentProps, createContext, type FormEvent, use, useId, useRef, useState } from 'react'
import { t } from '../words/words'
import { Button } from './Button'

interface FormProps extends Omit<ComponentProps<'form'>, 'onSubmit'> {
  /** A field that is needed is empty. The form names it once the user tries to submit. */
  isIncomplete?: boolean
  /** Another reason why it cannot be submitted. It shows at once. */
  obstacle?: string | undefined
  /** It is not called again before the promise that it returns has settled. */
  onSubmit: () => unknown
}

type Entry = HTMLInputElement | HTMLTextAreaElement

const Standing = createContext<{ isBlocked: boolean; reasonId?: string }>({ isBlocked: false })

function nameOf(entry: Entry): string {
  const label = entry.type === 'radio' ? entry.closest('fieldset')?.querySelector('legend') : entry.labels?.[0]
  return label?.textContent ?? entry.getAttribute('aria-label') ?? entry.placeholder
}

/** Returns the first field that stands in the way, with what to say about it. */
function findFault(form: HTMLFormElement, isIncomplete: boolean): { entry: Entry; text: string } | undefined {
  const entries = [...form.querySelectorAll<Entry>('input, textarea')].filter(({ disabled, readOnly }) => !disabled && !readOnly)
  const invalid = entries.find(({ validity }) => !validity.valid)
  if (invalid !== undefined && !invalid.validity.valueMissing) return { entry: invalid, text: invalid.validationMessage }
  const entry = invalid ?? (isIncomplete ? entries.find(({ value }) => value.trim() === '') ?? entries[0] : undefined)
  return entry && { entry, text: t('Still needed: {field}', { field: nameOf(entry) }) }
}

export function Form({ isIncomplete = false, obstacle, onSubmit, children, ...rest }: FormProps) {
  const reasonId = useId()
  const isRunning = useRef(false) // two submits can come before the next render
  const [isBusy, setBusy] = useState(false)
  const [refusal, setRefusal] = useState<string>()
  const cannotSubmit = isIncomplete || obstacle !== undefined
  const reason = obstacle ?? refusal
  const submit = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault()
    event.stopPropagation() // a dialog's form may be inside another in React's tree
    const fault = findFault(event.currentTarget, isIncomplete)
    setRefusal(fault?.text)
    fault?.entry.focus()
    if (cannotSubmit || fault !== undefined || isRunning.current) return
    isRunning.current = true
    setBusy(true)
    try {
      await onSubmit()
    } finally {
      isRunning.current = false
      setBusy(false)
    }
  }
  return (
    // oxlint-disable-next-line react/forbid-elements
    <form noValidate onSubmit={(event) => void submit(event)} onChangeCapture={() => setRefusal(undefined)} {...rest}>
      {/* oxlint-disable-next-line react/jsx-no-constructed-context-values -- its only reader is a button */}
      <Standing value={{ isBlocked: isBusy || cannotSubmit, reasonId: reason === undefined ? undefined : reasonId }}>{children}</Standing>
      {reason !== undefined && <p id={reasonId} className="hint form-reason" role="alert">{reason}</p>}
    </form>
  )
}

/** A form's button. It keeps the focus and takes a tap while it is blocked, so that the form can say why. */
export function Submit(props: ComponentProps<typeof Button>) {
  const { isBlocked, reasonId } = use(Standing)
  return <Button look="primary" type="submit" aria-disabled={isBlocked} aria-describedby={reasonId} {...props} />
}
