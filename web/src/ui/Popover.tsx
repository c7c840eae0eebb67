import { Popover as Base } from '@base-ui/react/popover'
import { type ReactElement, type ReactNode, useRef, useState } from 'react'
import { isFocusElsewhere } from './focus'
import { useLayer } from './layers'
import { landmarkOf } from './Menu'
import { isTouchScreen } from './touchScreen'

interface PopoverProps {
  trigger: ReactElement
  title: string
  onOpen?: () => void
  children: ReactNode
}

/** A small card that opens next to its button. */
export function Popover({ trigger, title, onOpen, children }: PopoverProps) {
  const [button, setButton] = useState<HTMLElement | null>(null)
  const [open, setOpen] = useState(false)
  useLayer(open, () => setOpen(false))
  const change = (next: boolean) => {
    setOpen(next)
    if (next) onOpen?.()
  }
  return (
    <Base.Root open={open} onOpenChange={change}>
      <Base.Trigger ref={setButton} render={trigger} />
      <Base.Portal container={landmarkOf(button)}>
        <Base.Backdrop className="backdrop sheet-backdrop" />
        <Base.Positioner side="top" align="end" sideOffset={6} collisionPadding={12} className="positioner">
          <Base.Popup className="popover">
            <Base.Title className="popover-title">{title}</Base.Title>
            {children}
          </Base.Popup>
        </Base.Positioner>
      </Base.Portal>
    </Base.Root>
  )
}

interface BesideProps {
  open: boolean
  /** The element next to the card. It gets the focus back. */
  anchor: HTMLElement | null
  title: string
  onClose: () => void
  children: ReactNode
}

/** A card without a button of its own. It opens next to any element. */
export function AnchoredPopover({ open, anchor, title, onClose, children }: BesideProps) {
  const popup = useRef<HTMLDivElement>(null)
  useLayer(open, onClose)
  const focusFirst = () => !isTouchScreen() || popup.current
  // Given a message, the library would focus the first control in it.
  const focusAfter = () => {
    if (!isFocusElsewhere(popup.current)) anchor?.focus({ preventScroll: true })
    return false
  }
  return (
    <Base.Root open={open} onOpenChange={(next) => !next && onClose()}>
      <Base.Portal container={landmarkOf(anchor)}>
        <Base.Backdrop className="backdrop sheet-backdrop" />
        <Base.Positioner anchor={anchor} side="top" align="center" sideOffset={6} collisionPadding={12} className="positioner">
          <Base.Popup ref={popup} className="popover" initialFocus={focusFirst} finalFocus={focusAfter}>
            <Base.Title className="popover-title">{title}</Base.Title>
            {children}
          </Base.Popup>
        </Base.Positioner>
      </Base.Portal>
    </Base.Root>
  )
}
