/** A list whose choice takes effect by itself. */
import { type ComponentProps, type KeyboardEvent, useRef, useState } from 'react'
import { t } from '../words/words'
import { Form, Submit } from './Form'

interface ChoiceProps extends Omit<ComponentProps<'select'>, 'value' | 'onChange'> {
  value: string | number
  onChoose: (value: string) => unknown
}

/** In a closed list, each arrow key or letter changes the value. That is only browsing: Enter or the button then applies it. */
export function Choice({ value, onChoose, ...rest }: ChoiceProps) {
  const [browsed, setBrowsed] = useState<string | null>(null)
  const isKeyDown = useRef(false)
  const list = useRef<HTMLSelectElement>(null)
  const isPending = browsed !== null && browsed !== String(value)
  const apply = (chosen: string) => {
    setBrowsed(null)
    list.current?.focus() // the button goes
    return onChoose(chosen)
  }
  const press = (event: KeyboardEvent) => {
    isKeyDown.current = true
    setTimeout(() => (isKeyDown.current = false)) // a list that this key opens changes later
    if (event.key !== 'Enter' || !isPending) return
    event.preventDefault()
    apply(browsed)
  }
  return (
    <Form className="choice" onSubmit={() => isPending && apply(browsed)}>
      <select
        ref={list} className="input" value={browsed ?? value} onKeyDown={press} {...rest}
        onChange={({ target }) => (isKeyDown.current ? setBrowsed(target.value) : apply(target.value))}
      />
      {isPending && <Submit look="plain">{t('Set')}</Submit>}
    </Form>
  )
}
