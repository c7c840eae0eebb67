/** A modal dialog. */
import { Dialog as Base } from '@base-ui/react/dialog'
import { type ReactNode, type RefObject, type SyntheticEvent, useRef } from 'react'
import { t } from '../words/words'
import { Boundary } from './Boundary'
import { IconButton } from './Button'
import { isFocusElsewhere } from './focus'
import { useLayer } from './layers'
import { isTouchScreen } from './touchScreen'

interface DialogProps {
  open: boolean
  onClose: () => void
  title: ReactNode
  description?: string
  /** `side` slides in from the edge, and fills a narrow screen. */
  shape?: 'card' | 'side' | 'picture' | 'app'
  /** What gets the focus: an element or a selector. Otherwise it is the first control. */
  first?: RefObject<HTMLElement | null> | string
  /** The selector of what gets the focus when it closes. Otherwise, and on a touch screen, it is what had it before. */
  last?: string
  children: ReactNode
}

export function Dialog({ open, onClose, title, description, shape = 'card', first, last, children }: DialogProps) {
  const popup = useRef<HTMLDivElement>(null)
  useLayer(open, onClose)
  const focus = () => (typeof first === 'string' ? popup.current?.querySelector<HTMLElement>(first) : first?.current) ?? true
  const focusAfter = () => {
    if (isFocusElsewhere(popup.current)) return false
    return (last === undefined || isTouchScreen() ? null : document.querySelector<HTMLElement>(last)) ?? true
  }
  /** It stays on the screen for a moment after it has closed, and must not act again. */
  const ignoreIfClosed = (event: SyntheticEvent) => {
    if (open) return
    event.preventDefault()
    event.stopPropagation()
  }
  return (
    <Base.Root open={open} onOpenChange={(next) => !next && onClose()}>
      <Base.Portal>
        <Base.Backdrop className="backdrop" />
        <Base.Popup ref={popup} className={`dialog dialog-${shape}`} initialFocus={focus} finalFocus={focusAfter} onClickCapture={ignoreIfClosed} onSubmitCapture={ignoreIfClosed}>
          <header className="dialog-head">
            <Base.Title className="dialog-title">{title}</Base.Title>
            <Base.Close render={<IconButton label={t('Close')} icon="close" className="dialog-close" />} />
          </header>
          {description !== undefined && (
            <Base.Description className="dialog-description">{description}</Base.Description>
          )}
          <Boundary>{children}</Boundary>
        </Base.Popup>
      </Base.Portal>
    </Base.Root>
  )
}
