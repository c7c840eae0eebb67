import { type ReactNode, useState } from 'react'
import { Icon, type IconName } from './Icon'

interface FoldProps {
  title: string
  /** With an icon and a hint, it is a line in a list of settings. */
  icon?: IconName
  hint?: string
  startsOpen?: boolean
  children: ReactNode
}

/** Keeps something out of the way until the user opens it. Nothing in it is drawn or loaded before that. */
export function Fold({ title, icon, hint, startsOpen = false, children }: FoldProps) {
  const [open, setOpen] = useState(startsOpen)
  const [used, setUsed] = useState(startsOpen)
  const toggle = () => {
    setOpen(!open)
    setUsed(true)
  }
  return (
    <div className={icon === undefined ? 'fold' : 'fold fold-line'}>
      <button type="button" className="fold-button" aria-expanded={open} onClick={toggle}>
        {icon !== undefined && <Icon name={icon} />}
        <span className="fold-words">{title} {hint !== undefined && <span className="hint">{hint}</span>}</span>
        <Icon name="chevron" />
      </button>
      {used && <div className="fold-content" hidden={!open}>{children}</div>}
    </div>
  )
}
