import { type RefObject, useEffect, useState } from 'react'
import { flushSync } from 'react-dom'

/** The text that stays in a field after it was sent: until it is stored, or the user types on. It is empty otherwise. */
export function useStoringText(field: RefObject<HTMLTextAreaElement | null>) {
  const [storing, setStoring] = useState<{ text: string } | null>(null)
  useEffect(() => {
    const area = field.current
    // At once, so that the input goes into an empty field.
    const makeRoom = () => flushSync(() => setStoring(null))
    area?.addEventListener('beforeinput', makeRoom)
    return () => area?.removeEventListener('beforeinput', makeRoom)
  }, [field])
  const keepUntil = async (stored: Promise<void>, text: string) => {
    const own = { text }
    setStoring(own)
    await stored
    setStoring((shown) => (shown === own ? null : shown))
  }
  return { storingText: storing?.text ?? '', keepUntil }
}
