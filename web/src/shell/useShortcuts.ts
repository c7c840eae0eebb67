/** Keyboard shortcuts that work anywhere on the page. */
import { useEffect } from 'react'
import { callShortcut } from '../calls/keys'
import { chosenFolder, inFolder, shownFolder } from '../folders/folders'
import type { Session } from '../state/session'
import { looksUnread, unarchivedRooms } from '../state/state'
import { isComposing } from '../ui/composing'
import { useSession } from '../state/context'

export type DialogName = 'shortcuts' | 'find' | 'new' | 'search'

const REGIONS = '[data-region]'

/** Whether the user is typing in a field. */
function typing(target: EventTarget | null): boolean {
  return target instanceof HTMLElement && target.closest('input, textarea, [contenteditable]') !== null
}

function step(session: Session, by: 1 | -1, unreadOnly: boolean): void {
  const state = session.store.get()
  const rooms = inFolder(unarchivedRooms(state), shownFolder(state.rooms, chosenFolder.get())).filter((room) => !unreadOnly || looksUnread(room) || room.chat.id === state.selected)
  if (rooms.length === 0) return
  const at = rooms.findIndex((room) => room.chat.id === state.selected)
  const next = at < 0 ? rooms[0] : rooms[(at + by + rooms.length) % rooms.length]
  if (next !== undefined) session.select(next.chat.id)
}

function nextRegion(by: 1 | -1): void {
  const regions = [...document.querySelectorAll<HTMLElement>(REGIONS)].filter((region) => region.offsetParent !== null)
  const at = regions.findIndex((region) => region.contains(document.activeElement))
  regions.at((at + by + regions.length) % Math.max(1, regions.length))?.focus()
}

/** Returns what a key does, or null if it is not a shortcut. */
function meaning(event: KeyboardEvent, session: Session, show: (dialog: DialogName) => void): (() => void) | null {
  const control = event.ctrlKey || event.metaKey
  if (control && !event.altKey && event.key.toLowerCase() === 'k') return () => show('find')
  // A second time opens the browser's own search.
  if (control && !event.altKey && !event.shiftKey && event.key.toLowerCase() === 'f' && document.activeElement?.matches('.search > input') !== true) return () => show('search')
  if (control && event.key === '/') return () => show('shortcuts')
  if (event.key === '?' && !typing(event.target)) return () => show('shortcuts')
  if (event.key === 'F6') return () => nextRegion(event.shiftKey ? -1 : 1)
  if (!event.altKey || control) return null
  if (event.key === 'ArrowDown') return () => step(session, 1, event.shiftKey)
  if (event.key === 'ArrowUp') return () => step(session, -1, event.shiftKey)
  if (event.code === 'KeyN') return () => show('new')
  return callShortcut(event, session)
}

export function useShortcuts(show: (dialog: DialogName) => void): void {
  const session = useSession()
  useEffect(() => {
    const pressed = (event: KeyboardEvent) => {
      if (isComposing(event) || event.defaultPrevented) return
      const act = meaning(event, session, show)
      if (act === null) return
      event.preventDefault()
      act()
    }
    addEventListener('keydown', pressed)
    return () => removeEventListener('keydown', pressed)
  }, [session, show])
}
