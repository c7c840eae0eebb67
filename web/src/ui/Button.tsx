import type { ComponentProps, MouseEvent } from 'react'
import { Icon, type IconName } from './Icon'

type Look = 'plain' | 'primary' | 'quiet' | 'danger'

type ButtonProps = ComponentProps<'button'> & { look?: Look; icon?: IconName }

/** The second click of a double click does nothing, also on a button that has just taken the first one's place. */
export function Button({ look = 'plain', icon, className = '', children, type = 'button', onClick, ...rest }: ButtonProps) {
  const click = (event: MouseEvent<HTMLButtonElement>) => (event.detail > 1 ? event.preventDefault() : onClick?.(event))
  return (
    <button type={type} className={`button button-${look} ${className}`} onClick={click} {...rest}>
      {icon !== undefined && <Icon name={icon} />}
      {children}
    </button>
  )
}

type IconButtonProps = ComponentProps<'button'> & { label: string; icon: IconName; keys?: string }

/** A button with only an icon. The label is its accessible name and its tooltip. */
export function IconButton({ label, icon, keys, className = '', ...rest }: IconButtonProps) {
  const title = keys === undefined ? label : `${label} (${keys})`
  return (
    <button type="button" className={`icon-button ${className}`} aria-label={label} title={title} {...rest}>
      <Icon name={icon} />
    </button>
  )
}
