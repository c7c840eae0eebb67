/** Suggests members after an "@" and emoji after a colon. */
import { type KeyboardEvent, type RefObject, useState } from 'react'
import type { Chat } from '../api/types'
import { rememberEmoji, toned } from '../emoji/habits'
import { emojiCalled, findEmoji } from '../emoji/search'
import { emojiSet, useEmojiSet } from '../emoji/set'
import { people } from '../state/people'
import { fitting, IN_WORD } from '../text/fit'
import { mentionName } from '../text/mentions'
import { displayName, displayNames, displayTag } from '../text/namesakes'
import { currentLanguage, t } from '../words/words'

const SHOWN_LIMIT = 6

/** The name with which an admin mentions all members. */
const EVERYBODY = 'all'

export interface Suggestion {
  /** The text that replaces what was typed. */
  insert: string
  icon: string
  label: string
}

/** Match the unfinished word before the cursor: ":smi", "@an". Where words have no spaces between them, a mention needs none before it. */
const UNFINISHED_EMOJI = /(?<=^|[\s(]):((?:[\p{L}\p{M}\p{N}_+-]|\u200C){2,})$/u
const UNFINISHED_MENTION = new RegExp(`[@＠](?<!(?![\\p{sc=Arab}\\p{sc=Hebr}])${IN_WORD}.|[/\`].)((?:[\\p{L}\\p{M}\\p{N}\\p{So}_'’-]|\\u200C|\\u200D)*)$`, 'u')

const NAMED_EMOJI = /(?<=^|\s):([a-z0-9_+-]{2,}):(?=\s|$)/gu

export function suggestionsFor(chat: Chat, me: string, before: string, names = displayNames(chat.members)): { typed: string; suggestions: Suggestion[] } {
  const emoji = UNFINISHED_EMOJI.exec(before)
  if (emoji !== null) {
    const suggestions = findEmoji(emojiSet().all, emoji[1] ?? '').slice(0, SHOWN_LIMIT).map((found) => (
      { insert: toned(found), icon: toned(found), label: currentLanguage() === 'en' && found.codes.length > 0 ? `:${found.codes[0]}:` : found.name }
    ))
    return { typed: emoji[0], suggestions }
  }
  const [typed, start = ''] = UNFINISHED_MENTION.exec(before) ?? []
  if (typed === undefined) return { typed: '', suggestions: [] }
  const mentionable = people(chat, me).filter((person) => !person.you && mentionName(person.primary.name) !== '').map(({ primary }) => primary)
  const members = fitting(mentionable, start, 'begins', ({ name }) => name).map((member) => (
    { insert: `@${mentionName(member.name, displayTag(names, member))}`, icon: '@', label: displayName(names, member) }
  ))
  const isAdmin = chat.members.some(({ device, role }) => device === me && role !== 'member')
  const offersAll = isAdmin && mentionable.length > 1 && start !== '' && EVERYBODY.startsWith(start.toLowerCase())
  const everybody = offersAll ? [{ insert: `@${EVERYBODY}`, icon: '@', label: t('{name} (notifies everybody)', { name: EVERYBODY }) }] : []
  return { typed, suggestions: [...members, ...everybody].slice(0, SHOWN_LIMIT) }
}

interface CompletionOptions {
  chat: Chat
  me: string
  names: Map<string, string>
  field: RefObject<HTMLTextAreaElement | null>
  text: string
  onChange: (text: string) => void
}

export function useCompletion({ chat, me, names, field, text, onChange }: CompletionOptions) {
  const [cursor, setCursor] = useState(0)
  const [at, setAt] = useState(0)
  /** The text before the cursor for which the user wants no suggestions. */
  const [dismissed, setDismissed] = useState<string | null>(null)
  const before = text.slice(0, cursor)
  useEmojiSet(UNFINISHED_EMOJI.test(before) || text.search(NAMED_EMOJI) >= 0)
  const { typed, suggestions } = before === dismissed ? { typed: '', suggestions: [] } : suggestionsFor(chat, me, before, names)
  const selected = Math.min(at, suggestions.length - 1)

  const cursorMoved = () => {
    const area = field.current
    if (area === null) return
    setCursor(area.selectionStart === area.selectionEnd ? area.selectionStart : 0)
    setAt(0)
  }
  const accept = (suggestion: Suggestion | undefined) => {
    if (suggestion === undefined) return
    const begin = cursor - typed.length
    const next = `${text.slice(0, begin)}${suggestion.insert} ${text.slice(cursor).replace(/^ /u, '')}`
    const end = begin + suggestion.insert.length + 1
    if (typed.startsWith(':')) rememberEmoji(suggestion.insert)
    onChange(next)
    setCursor(end)
    setDismissed(next.slice(0, end))
    requestAnimationFrame(() => field.current?.setSelectionRange(end, end))
    field.current?.focus()
  }
  /** Handles a key. Returns false if the composer should handle it. */
  const keyPressed = (event: KeyboardEvent): boolean => {
    if (suggestions.length === 0) return false
    if (event.key === 'ArrowDown') setAt((selected + 1) % suggestions.length)
    else if (event.key === 'ArrowUp') setAt((selected - 1 + suggestions.length) % suggestions.length)
    else if ((event.key === 'Enter' && !event.shiftKey) || event.key === 'Tab') accept(suggestions[selected])
    else if (event.key === 'Escape') setDismissed(before)
    else return false
    return true
  }
  return { suggestions, selected, accept, keyPressed, cursorMoved }
}

/** Replaces names such as `:heart:` by emoji. */
export function withEmoji(text: string): string {
  return text.replace(NAMED_EMOJI, (typed, code: string) => {
    const found = emojiCalled(emojiSet().all, code)
    return found === undefined ? typed : toned(found)
  })
}
