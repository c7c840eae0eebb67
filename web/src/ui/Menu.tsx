import { Menu as Base } from '@base-ui/react/menu'
import { createContext, type KeyboardEvent, type ReactElement, type ReactNode, type RefObject, useCallback, useContext, useEffect, useRef, useState } from 'react'
import { currentDirection, t } from '../words/words'
import { isFocusElsewhere } from './focus'
import { Icon, type IconName } from './Icon'
import { useLayer } from './layers'

interface MenuProps {
  trigger: ReactElement
  side?: 'top' | 'bottom'
  align?: 'start' | 'end'
  children: ReactNode
}

/** Returns the landmark around an element. Menus and cards are rendered there, so that screen readers find them. */
export function landmarkOf(element: Element | null): HTMLElement | undefined {
  const part = element?.closest<HTMLElement>('[role="dialog"], main, nav') ?? null
  return part === null || part.getAttribute('role') === 'dialog' ? undefined : part
}

interface Group {
  label: string
  items: ReactNode
}

const OpenGroup = createContext<(group: Group) => void>(() => undefined)

/** Whether a key points in the direction of reading (1), against it (-1), or neither. */
const sideways = ({ key }: KeyboardEvent) => (key === 'ArrowRight' ? 1 : key === 'ArrowLeft' ? -1 : 0) * (currentDirection() === 'rtl' ? -1 : 1)

/** Shows the items of a menu, or in their place those of the group that the user has opened. That works alike for mouse and finger. */
function Items({ popup, children }: { popup: RefObject<HTMLElement | null>; children: ReactNode }) {
  const [shown, setShown] = useState<{ group: Group; isOpen: boolean } | null>(null)
  const open = useCallback((group: Group) => setShown({ group, isOpen: true }), [])
  useEffect(() => {
    if (shown === null) return undefined
    const wanted = shown.isOpen ? '.menu-group [role^="menuitem"]:not(.menu-back)' : `[data-group="${CSS.escape(shown.group.label)}"]`
    popup.current?.focus()
    // The arrow keys go on from an item only once the library has counted the new ones.
    const frame = requestAnimationFrame(() => popup.current?.querySelector<HTMLElement>(wanted)?.focus())
    return () => cancelAnimationFrame(frame)
  }, [popup, shown])
  if (shown?.isOpen !== true) return <OpenGroup value={open}>{children}</OpenGroup>
  const { group } = shown
  const back = () => setShown({ group, isOpen: false })
  return (
    <Base.Group className="menu-group" aria-label={group.label} onKeyDown={(event) => sideways(event) < 0 && back()}>
      <Base.Item className="menu-item menu-back" closeOnClick={false} onClick={back}>
        <Icon name="back" />
        <span className="menu-words"><span className="visually-hidden">{t('Back')}: </span>{group.label}</span>
      </Base.Item>
      <MenuLine />
      {group.items}
    </Base.Group>
  )
}

/** An item that leads to more items. */
export function MenuGroup({ icon, label, children }: { icon: IconName; label: string; children: ReactNode }) {
  const openGroup = useContext(OpenGroup)
  const open = () => openGroup({ label, items: children })
  return (
    <Base.Item className="menu-item" data-group={label} aria-haspopup="menu" closeOnClick={false} onClick={open} onKeyDown={(event) => sideways(event) > 0 && open()}>
      <Icon name={icon} />
      <span className="menu-words">{label}</span>
      <Icon name="next" />
    </Base.Item>
  )
}

export function Menu({ trigger, side = 'bottom', align = 'end', children }: MenuProps) {
  const [button, setButton] = useState<HTMLElement | null>(null)
  const [open, setOpen] = useState(false)
  const popup = useRef<HTMLDivElement>(null)
  useLayer(open, () => setOpen(false))
  return (
    <Base.Root open={open} onOpenChange={setOpen}>
      <Base.Trigger ref={setButton} render={trigger} />
      <Base.Portal container={landmarkOf(button)}>
        <Base.Backdrop className="backdrop sheet-backdrop" />
        <Base.Positioner side={side} align={align} sideOffset={6} className="positioner">
          <Base.Popup ref={popup} className="menu"><Items popup={popup}>{children}</Items></Base.Popup>
        </Base.Positioner>
      </Base.Portal>
    </Base.Root>
  )
}

interface ItemProps {
  icon: IconName
  danger?: boolean
  onClick: () => void
  keys?: string
  children: ReactNode
}

export function MenuItem({ icon, danger = false, onClick, keys, children }: ItemProps) {
  return (
    <Base.Item className={danger ? 'menu-item menu-danger' : 'menu-item'} onClick={onClick}>
      <Icon name={icon} />
      <span className="menu-words">{children}</span>
      {keys !== undefined && <kbd><bdi dir="ltr">{keys}</bdi></kbd>}
    </Base.Item>
  )
}

/** A menu item that is only an emoji. */
export function MenuEmoji({ emoji, label, on, onClick }: { emoji: string; label: string; on: boolean; onClick: () => void }) {
  return <Base.CheckboxItem className="picker-emoji menu-emoji" aria-label={label} checked={on} onCheckedChange={onClick} closeOnClick>{emoji}</Base.CheckboxItem>
}

interface ChoiceProps<T extends string> {
  icon: IconName
  label: string
  value: T
  options: readonly { value: T; label: string; icon: IconName }[]
  onChange: (value: T) => void
  /** More items, below the options. */
  children?: ReactNode
}

/** An item that leads to some of which one is selected. */
export function MenuChoice<T extends string>({ icon, label, value, options, onChange, children }: ChoiceProps<T>) {
  return (
    <MenuGroup icon={icon} label={label}>
      <Base.RadioGroup value={value} onValueChange={(next: T) => onChange(next)}>
        {options.map((option) => (
          <Base.RadioItem key={option.value} value={option.value} className="menu-item" closeOnClick>
            <Icon name={option.icon} />
            <span className="menu-words">{option.label}</span>
            <Base.RadioItemIndicator className="menu-chosen">
              <Icon name="check" />
            </Base.RadioItemIndicator>
          </Base.RadioItem>
        ))}
      </Base.RadioGroup>
      {children}
    </MenuGroup>
  )
}

export function MenuLine() {
  return <div className="menu-line" />
}

/** What a menu opens next to: an element, or the position of the pointer. */
export type Anchor = HTMLElement | { getBoundingClientRect: () => DOMRect }

interface BesideProps {
  open: boolean
  anchor: Anchor | null
  /** The element that gets the focus back. */
  back: HTMLElement | null
  onClose: () => void
  children: ReactNode
}

/** A menu without a button of its own. It opens next to any element. */
export function AnchoredMenu({ open, anchor, back, onClose, children }: BesideProps) {
  const popup = useRef<HTMLDivElement>(null)
  useLayer(open, onClose)
  return (
    <Base.Root open={open} onOpenChange={(next) => !next && onClose()}>
      <Base.Portal container={landmarkOf(back)}>
        <Base.Backdrop className="backdrop sheet-backdrop" />
        <Base.Positioner anchor={anchor} side="bottom" align="start" sideOffset={4} collisionPadding={8} className="positioner">
          <Base.Popup ref={popup} className="menu" finalFocus={() => {
            if (!isFocusElsewhere(popup.current)) back?.focus({ preventScroll: true })
            return false
          }}><Items popup={popup}>{children}</Items></Base.Popup>
        </Base.Positioner>
      </Base.Portal>
    </Base.Root>
  )
}
