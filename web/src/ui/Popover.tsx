import { Popover as Base } from '@base-ui/react/popover'
import { type ReactElement, type ReactNode, type RefObject, useRef, useState } from 'react'
import { isFocusElsewhere } from './focus'
import { landmarkOf } from './Menu'

interface PopoverProps {
  trigger: ReactElement
  title: string
  onOpen?: () => void
  children: ReactNode
}

/** A small card that opens next to its button. */
export function Popover({ trigger, title, onOpen, children }: PopoverProps) {
  const [button, setButton] = useState<HTMLElement | null>(null)
  return (
    <Base.Root onOpenChange={(open) => open && onOpen?.()}>
      <Base.Trigger ref={setButton} render={trigger} />
      <Base.Portal container={landmarkOf(button)}>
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
  /** The element next to the card. */
  anchor: HTMLElement | null
  /** What gets the focus when it closes; otherwise the anchor. */
  back?: RefObject<HTMLElement | null>
  title: string
  onClose: () => void
  children: ReactNode
}

/** A card without a button of its own. It opens next to any element. */
export function AnchoredPopover({ open, anchor, back, title, onClose, children }: BesideProps) {
  const popup = useRef<HTMLDivElement>(null)
  const focusAfter = () => !isFocusElsewhere(popup.current) && (back?.current ?? anchor ?? true)
  return (
    <Base.Root open={open} onOpenChange={(next) => !next && onClose()}>
      <Base.Portal container={landmarkOf(anchor)}>
        <Base.Positioner anchor={anchor} side="top" align="center" sideOffset={6} collisionPadding={12} className="positioner">
          <Base.Popup ref={popup} className="popover" finalFocus={focusAfter}>
            <Base.Title className="popover-title">{title}</Base.Title>
            {children}
          </Base.Popup>
        </Base.Positioner>
      </Base.Portal>
    </Base.Root>
  )
}
