import type { ComponentProps } from 'react'
import { Button } from '../ui/Button'

type ActionProps = Omit<ComponentProps<typeof Button>, 'onClick' | 'disabled'> & { possible?: boolean; run: () => Promise<unknown> }

/** A small button. It is never `disabled`: the lab changes by itself, and that must not take the focus away. */
export function Action({ possible = true, run, className = '', ...rest }: ActionProps) {
  return <Button className={`action ${className}`} aria-disabled={!possible} onClick={() => possible && void run()} {...rest} />
}
