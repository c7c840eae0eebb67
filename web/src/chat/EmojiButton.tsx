import { type RefObject, useCallback, useEffect, useLayoutEffect, useRef, useState } from 'react'
import { IconButton } from '../ui/Button'
import { soon } from '../ui/later'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'

const EmojiPanel = soon(async () => (await import('./EmojiPanel')).EmojiPanel)

interface EmojiButtonProps {
  field: RefObject<HTMLTextAreaElement | null>
  text: string
  onChange: (text: string) => void
}

/** Puts emoji into the field, where the cursor is. The picker stays open for more, until the message is sent. */
export function EmojiButton({ field, text, onChange }: EmojiButtonProps) {
  const [composer, setComposer] = useState<Element | null>(null)
  const close = useCallback(() => setComposer(null), [])
  const cursor = useRef<number | null>(null)
  useLayoutEffect(() => {
    if (cursor.current !== null) field.current?.setSelectionRange(cursor.current, cursor.current)
    cursor.current = null
    if (text === '') close()
  }, [field, text, close])
  // Chromium 148 resets the selection of a field without focus, so the last insertion counts until the field has focus again.
  const inserted = useRef<{ text: string; end: number } | null>(null)
  useEffect(() => {
    const stop = new AbortController()
    field.current?.addEventListener('focus', () => { inserted.current = null }, stop)
    return () => stop.abort()
  }, [field])
  const selection = (): [number, number] => {
    const area = field.current
    if (inserted.current?.text === text && area !== document.activeElement) return [inserted.current.end, inserted.current.end]
    return [area?.selectionStart ?? text.length, area?.selectionEnd ?? text.length]
  }
  const choose = (emoji: string) => {
    const area = field.current
    const [begin, end] = selection()
    inserted.current = { text: text.slice(0, begin) + emoji + text.slice(end), end: begin + emoji.length }
    cursor.current = inserted.current.end
    onChange(inserted.current.text)
    // After a click, typing and Enter go to the field. With the keyboard, the user stays in the picker.
    if (!isTouchScreen() && document.activeElement?.matches(':focus-visible') !== true) area?.focus()
  }
  const toggle = (button: Element) => setComposer(composer === null ? button.closest('.composer') : null)
  return (
    <>
      <IconButton label={t('Emoji')} icon="smile" className="composer-emoji" aria-expanded={composer !== null} onClick={(event) => toggle(event.currentTarget)} />
      {composer !== null && <EmojiPanel composer={composer} field={field} onChoose={choose} onClose={close} />}
    </>
  )
}
