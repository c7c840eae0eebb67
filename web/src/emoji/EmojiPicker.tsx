import { type KeyboardEvent, useDeferredValue, useMemo, useRef, useState } from 'react'
import { Form } from '../ui/Form'
import { t, type Text } from '../words/words'
import { buttonAt, EmojiGrid, logicalKey, placeAfter, type Section } from './EmojiGrid'
import { recentEmoji, rememberEmoji, setSkinTone, skinTone, toned, TONES } from './habits'
import { emojiTyped, findEmoji } from './search'
import { type Emoji, type EmojiSet, useEmojiSet } from './set'

/** Unicode's groups, by emojibase's numbers. */
const GROUPS: readonly [group: number, sign: string, title: Text][] = [
  [0, '😀', 'Smileys'], [1, '👋', 'People and body'], [3, '🐻', 'Animals and nature'], [4, '🍎', 'Food and drink'], [5, '🚗', 'Travel and places'],
  [6, '⚽', 'Activities'], [7, '💡', 'Objects'], [8, '🔣', 'Symbols'], [9, '🏁', 'Flags'],
]

const TONE_NAMES: readonly Text[] = ['No skin tone', 'Light skin', 'Medium-light skin', 'Medium skin', 'Medium-dark skin', 'Dark skin']

/** More results would slow typing down, and nobody looks through them. */
const FOUND_LIMIT = 240

/** So many sections fill the picker when it opens. The others follow. */
const FIRST_SECTIONS = 2

function sectionsOf({ state, all }: EmojiSet, search: string): Section[] {
  if (search !== '') return [{ title: t('Emoji found'), sign: '', emoji: findEmoji(all, search).slice(0, FOUND_LIMIT) }]
  if (state === 'loading') return []
  if (state === 'failed') return [{ title: t('Emoji'), sign: '😀', emoji: all }]
  const recent = { title: t('Recently used'), sign: '🕘', emoji: recentEmoji().flatMap((emoji) => emojiTyped(all, emoji) ?? []) }
  return [recent, ...GROUPS.map(([group, sign, title]) => ({ title: t(title), sign, emoji: all.filter((one) => one.group === group) }))]
}

function statusOf({ state }: EmojiSet, empty: boolean): string {
  if (state === 'failed') return t('Only the common emoji could be loaded.')
  if (!empty) return ''
  return state === 'loading' ? t('Loading emoji…') : t('No emoji found.')
}

/** Buttons that lead to the sections. They are one stop for Tab. Only the first `drawn` sections are there yet. */
function SectionButtons({ sections, drawn, current, onGo }: { sections: readonly Section[]; drawn: number; current: number; onGo: (section: number) => void }) {
  const keyPressed = (event: KeyboardEvent<HTMLElement>) => {
    const [, to] = placeAfter(logicalKey(event), [0, current], [sections.length], sections.length) ?? []
    if (to === undefined || event.altKey) return
    event.preventDefault()
    event.currentTarget.querySelectorAll('button')[to]?.focus()
    onGo(to)
  }
  return (
    <div className="emoji-groups" role="toolbar" tabIndex={-1} aria-label={t('Groups of emoji')} onKeyDown={keyPressed}>
      {sections.map(({ title, sign }, at) => (
        <button key={title} type="button" className="picker-emoji" tabIndex={at === current ? 0 : -1} aria-label={title} title={title} aria-current={at === current} disabled={at >= drawn} onClick={() => onGo(at)}>
          {sign}
        </button>
      ))}
    </div>
  )
}

function ToneChoice({ tone, onChange }: { tone: number; onChange: (tone: number) => void }) {
  return (
    <select className="input emoji-tone" aria-label={t('Skin tone')} title={t('Skin tone')} value={tone} onChange={(event) => onChange(Number(event.target.value))}>
      {TONE_NAMES.map((name, at) => <option key={name} value={at} aria-label={t(name)}>{`✋${TONES[at]}`}</option>)}
    </select>
  )
}

interface PickerProps {
  /** The user's reactions, if it is about those. */
  chosen?: ReadonlySet<string>
  onChoose: (emoji: string) => void
  /** Enter on something that is not found, such as an emoji that is newer than the list. */
  onUnknown?: (typed: string) => void
}

/** All emoji, by groups or by a search. Enter in the field takes the first that is found. */
export function EmojiPicker({ chosen, onChoose, onUnknown }: PickerProps) {
  const set = useEmojiSet()
  const [typed, setTyped] = useState('')
  const [tone, setTone] = useState(skinTone)
  const [current, setCurrent] = useState(0)
  const field = useRef<HTMLInputElement>(null)
  const grid = useRef<HTMLDivElement>(null)
  const search = typed.trim()
  const sections = useMemo(() => sectionsOf(set, search).filter(({ emoji }) => emoji.length > 0), [set, search])
  const shown = useDeferredValue(sections, []) === sections ? sections : sections.slice(0, FIRST_SECTIONS)

  const choose = (one: Emoji) => {
    rememberEmoji(toned(one, tone))
    onChoose(toned(one, tone))
  }
  const submit = () => {
    const first = sections[0]?.emoji[0]
    if (search === '') return
    if (first === undefined) onUnknown?.(search)
    else choose(first)
  }
  const enterGrid = (event: KeyboardEvent) => {
    if (event.key !== 'ArrowDown' || event.nativeEvent.isComposing) return
    event.preventDefault()
    buttonAt(grid.current, [current, 0])?.focus()
  }
  const go = (section: number) => {
    setCurrent(section)
    grid.current?.scrollTo({ top: (grid.current.children[section] as HTMLElement | undefined)?.offsetTop })
  }
  return (
    <div className="emoji-picker">
      <Form className="emoji-search" onSubmit={submit}>
        <input
          ref={field} className="input" aria-label={t('Find an emoji')} placeholder={t('Find an emoji')} maxLength={48} autoComplete="off" value={typed}
          onChange={(event) => { setTyped(event.target.value); setCurrent(0) }} onKeyDown={enterGrid}
        />
        <ToneChoice tone={tone} onChange={(next) => { setSkinTone(next); setTone(next) }} />
      </Form>
      {sections.length > 1 && <SectionButtons sections={sections} drawn={shown.length} current={current} onGo={go} />}
      <p className="emoji-status" role="status">{statusOf(set, sections.length === 0)}</p>
      {sections.length > 0 && (
        <EmojiGrid
          key={`${set.state} ${search}`} ref={grid} sections={shown} tone={tone} chosen={chosen}
          onChoose={choose} onLeave={() => field.current?.focus()} onSection={setCurrent}
        />
      )}
    </div>
  )
}
