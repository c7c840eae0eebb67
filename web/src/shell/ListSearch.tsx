import { type KeyboardEvent, type ReactNode, useEffect, useRef, useState } from 'react'
import { directionOfField } from '../text/direction'
import { isComposing } from '../ui/composing'
import { Icon } from '../ui/Icon'
import { later } from '../ui/later'
import { t } from '../words/words'

const Matches = later(async () => (await import('./Matches')).Matches)

const STEPS: Partial<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 }

/** The field above the list of chats. While it has words, its matches replace its children. A change of `focusCount` focuses it. */
export function ListSearch({ focusCount, children }: { focusCount: number; children: ReactNode }) {
  const [words, setWords] = useState('')
  const box = useRef<HTMLDivElement>(null)
  const field = useRef<HTMLInputElement>(null)
  useEffect(() => {
    if (focusCount === 0) return
    field.current?.focus()
    field.current?.select()
  }, [focusCount])
  const isSearching = words.trim() !== ''
  const pressed = (event: KeyboardEvent) => {
    if (!isSearching || isComposing(event.nativeEvent) || event.altKey) return
    const stops = [...box.current?.querySelectorAll<HTMLElement>('input, button') ?? []]
    const step = STEPS[event.key]
    if (step !== undefined) {
      stops[stops.findIndex((stop) => stop === event.target) + step]?.focus()
    } else if (event.key === 'Enter' && event.target === field.current) {
      stops[1]?.click()
    } else if (event.key === 'Escape') {
      setWords('')
      field.current?.focus()
    } else {
      return
    }
    event.preventDefault()
  }
  return (
    // oxlint-disable-next-line no-static-element-interactions -- the keys come from the controls in it
    <div ref={box} className="list-body" onKeyDown={pressed}>
      <div className="list-search">
        <Icon name="search" />
        <input
          ref={field} className="input" type="search" aria-label={t('Search')} placeholder={t('Search')} title={`${t('Find chats, people and messages')} (Ctrl+K)`}
          autoComplete="off" value={words} dir={directionOfField(words)} onChange={(event) => setWords(event.target.value)}
        />
      </div>
      {isSearching ? <Matches words={words} onOpened={() => setWords('')} /> : children}
    </div>
  )
}
