import { type CSSProperties, type KeyboardEvent, memo, type MouseEvent, type Ref, type UIEvent, useState } from 'react'
import { currentDirection, t } from '../words/words'
import { toned } from './habits'
import type { Emoji } from './set'

export interface Section {
  title: string
  /** The emoji on the button that leads to it. */
  sign: string
  emoji: readonly Emoji[]
}

/** An emoji by its section, and its place in that. */
export type Place = readonly [section: number, at: number]

/** Returns where a key leads in sections of these sizes. It is undefined for other keys, and above the first row. */
export function placeAfter(key: string, [section, at]: Place, sizes: readonly number[], columns: number): Place | undefined {
  const last = (of: number) => (sizes[of] ?? 0) - 1
  const lastRow = (of: number) => last(of) - (last(of) % columns)
  const next = (to: number): Place => (section + 1 < sizes.length ? [section + 1, Math.min(to, last(section + 1))] : [section, at])
  switch (key) {
    case 'ArrowRight': return at < last(section) ? [section, at + 1] : next(0)
    case 'ArrowLeft': return at > 0 || section === 0 ? [section, Math.max(0, at - 1)] : [section - 1, last(section - 1)]
    case 'ArrowDown': return at < lastRow(section) ? [section, Math.min(at + columns, last(section))] : next(at % columns)
    case 'ArrowUp':
      if (at >= columns) return [section, at - columns]
      return section === 0 ? undefined : [section - 1, Math.min(lastRow(section - 1) + at, last(section - 1))]
    case 'PageDown': return next(0)
    case 'PageUp': return [at === 0 ? Math.max(0, section - 1) : section, 0]
    case 'Home': return [0, 0]
    case 'End': return [sizes.length - 1, last(sizes.length - 1)]
    default: return undefined
  }
}

const MIRRORED: Record<string, string> = { ArrowLeft: 'ArrowRight', ArrowRight: 'ArrowLeft' }

/** Returns a key as it would be in a page that runs from left to right. */
export const logicalKey = ({ key }: KeyboardEvent) => (currentDirection() === 'rtl' ? MIRRORED[key] : undefined) ?? key

export const buttonAt = (grid: Element | null, [section, at]: Place) => grid?.children[section]?.querySelectorAll('button')[at]

function placeOf(grid: Element, target: EventTarget): Place | undefined {
  if (!(target instanceof HTMLButtonElement)) return undefined
  return [[...grid.children].findIndex((section) => section.contains(target)), [...target.parentElement?.children ?? []].indexOf(target)]
}

/** For the height of a section that was not drawn yet. */
const USUAL_COLUMNS = 8

interface Look {
  tone: number
  /** The user's reactions, if it is about those. */
  chosen?: ReadonlySet<string>
}

/** `stop` is the emoji at which Tab stops. The browser draws only the sections that are in view. */
const SectionOfGrid = memo(function SectionOfGrid({ section, stop, tone, chosen }: Look & { section: Section; stop: number }) {
  return (
    <div className="emoji-section" role="group" aria-label={section.title} style={{ '--rows': Math.ceil(section.emoji.length / USUAL_COLUMNS) } as CSSProperties}>
      <p className="emoji-title" aria-hidden="true">{section.title}</p>
      <div className="emoji-cells">
        {section.emoji.map((one, at) => (
          <button key={one.emoji} type="button" className="picker-emoji" data-repeats={chosen === undefined || undefined} tabIndex={at === stop ? 0 : -1} aria-label={one.name} title={one.name} aria-pressed={chosen?.has(toned(one, tone))}>
            {toned(one, tone)}
          </button>
        ))}
      </div>
    </div>
  )
})

interface GridProps extends Look {
  ref: Ref<HTMLDivElement>
  sections: readonly Section[]
  onChoose: (emoji: Emoji) => void
  /** Arrow-Up in the first row. */
  onLeave: () => void
  /** Another section is at the top. */
  onSection: (section: number) => void
}

/** Emoji in sections. It is one stop for Tab, and the arrow keys move in it. */
export function EmojiGrid({ ref, sections, tone, chosen, onChoose, onLeave, onSection }: GridProps) {
  const [stop, setStop] = useState<Place>([0, 0])
  const keyPressed = (event: KeyboardEvent<HTMLElement>) => {
    const from = placeOf(event.currentTarget, event.target)
    const cells = (event.target as Element).parentElement
    if (from === undefined || cells === null || event.altKey) return
    const columns = getComputedStyle(cells).gridTemplateColumns.split(' ').length
    const to = placeAfter(logicalKey(event), from, sections.map(({ emoji }) => emoji.length), columns)
    if (to === undefined && event.key !== 'ArrowUp') return
    event.preventDefault()
    if (to === undefined) onLeave()
    else buttonAt(event.currentTarget, to)?.focus()
  }
  const clicked = ({ currentTarget, target }: MouseEvent<HTMLElement>) => {
    const [section, at] = placeOf(currentTarget, target) ?? [-1, -1]
    const one = sections[section]?.emoji[at]
    if (one !== undefined) onChoose(one)
  }
  const scrolled = ({ currentTarget: grid }: UIEvent<HTMLElement>) => {
    onSection([...grid.children].findLastIndex((section) => (section as HTMLElement).offsetTop <= grid.scrollTop + grid.clientHeight / 8))
  }
  return (
    <div
      ref={ref} className="emoji-grid" role="toolbar" tabIndex={-1} aria-label={t('All emoji')}
      onKeyDown={keyPressed} onClick={clicked} onScroll={scrolled} onFocus={(event) => setStop(placeOf(event.currentTarget, event.target) ?? stop)}
    >
      {sections.map((section, at) => <SectionOfGrid key={section.title} section={section} stop={at === stop[0] ? stop[1] : -1} tone={tone} chosen={chosen} />)}
    </div>
  )
}
