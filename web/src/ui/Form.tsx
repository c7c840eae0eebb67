/** The page's forms. Each submits once at a time, and says why it cannot. */
import { type ComponentProps, createContext, type FormEvent, use, useId, useRef, useState } from 'react'
import { t } from '../words/words'
import { Button } from './Button'

interface FormProps extends Omit<ComponentProps<'form'>, 'onSubmit'> {
  /** A field that is needed is empty. The form says so once the user tries to submit it. */
  isIncomplete?: boolean
  /** Another reason why it cannot be submitted. It shows at once. */
  obstacle?: string | undefined
  /** It is not called again before the promise that it returns has settled. */
  onSubmit: () => unknown
}

const Standing = createContext<{ isBlocked: boolean; reasonId?: string }>({ isBlocked: false })

export function Form({ isIncomplete = false, obstacle, onSubmit, children, ...rest }: FormProps) {
  const reasonId = useId()
  const isRunning = useRef(false) // two submits can come before the next render
  const [isBusy, setBusy] = useState(false)
  const [wasRefused, setRefused] = useState(false)
  if (wasRefused && !isIncomplete) setRefused(false)
  const cannotSubmit = isIncomplete || obstacle !== undefined
  const reason = obstacle ?? (wasRefused ? t('Fill in the form first.') : undefined)
  const submit = async (event: FormEvent) => {
    event.preventDefault()
    event.stopPropagation() // a dialog's form may be inside another in React's tree
    if (cannotSubmit) return setRefused(true)
    if (isRunning.current) return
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
    <form onSubmit={(event) => void submit(event)} {...rest}>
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
