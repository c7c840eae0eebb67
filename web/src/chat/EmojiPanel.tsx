import { type RefObject, useEffect, useRef } from 'react'
import { createPortal } from 'react-dom'
import { EmojiPicker } from '../emoji/EmojiPicker'
import { isComposing } from '../ui/composing'
import { useLayer } from '../ui/layers'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'

interface PanelProps {
  composer: Element
  field: RefObject<HTMLTextAreaElement | null>
  onChoose: (emoji: string) => void
  onClose: () => void
}

/** The picker as a part of the composer: above the field, or on a touch screen below it, in the keyboard's place. */
export function EmojiPanel({ composer, field, onChoose, onClose }: PanelProps) {
  const panel = useRef<HTMLDivElement>(null)
  useLayer(true, onClose)
  useEffect(() => {
    const stop = new AbortController()
    const options = { capture: true, signal: stop.signal }
    const first = isTouchScreen() ? panel.current : panel.current?.querySelector('input')
    first?.focus({ preventScroll: true })
    const pressed = (event: KeyboardEvent) => {
      if (event.key !== 'Escape' || isComposing(event)) return
      event.preventDefault()
      event.stopPropagation() // it would also end a reply
      field.current?.focus()
      onClose()
    }
    const went = ({ target }: Event) => {
      if (!composer.contains(target as Node) || (target === field.current && isTouchScreen())) onClose()
    }
    addEventListener('keydown', pressed, options)
    // Not on `pointerdown`: the messages would move under the finger.
    for (const type of ['click', 'focusin']) addEventListener(type, went, options)
    return () => stop.abort()
  }, [composer, field, onClose])
  return createPortal(
    <div ref={panel} className="emoji-panel" role="dialog" aria-label={t('Emoji')} tabIndex={-1}><EmojiPicker onChoose={onChoose} /></div>,
    composer,
  )
}
