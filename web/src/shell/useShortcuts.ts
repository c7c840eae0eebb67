/** Keyboard shortcuts that work anywhere on the page. */
import { useEffect } from 'react'
import { callShortcut } from '../calls/keys'
import { chosenFolder, inFolder, shownFolder } from '../folders/folders'
import type { Session } from '../state/session'
import { looksUnread, unarchivedRooms } from '../state/state'
import { useSession } from '../state/context'
import { findShortcut, isTyping } from '../ui/shortcut'

export type DialogName = 'shortcuts' | 'find' | 'new' | 'search'

const REGIONS = '[data-region]'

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
  const isSearching = document.activeElement?.matches('.search > input') === true
  return findShortcut(event, {
    'Ctrl+K': () => show('find'),
    'Ctrl+F': isSearching ? null : () => show('search'), // a second time opens the browser's own search
    'Ctrl+/': () => show('shortcuts'),
    '?': isTyping(event) ? null : () => show('shortcuts'),
    F6: () => nextRegion(1),
    'Shift+F6': () => nextRegion(-1),
    'Alt+ArrowDown': () => step(session, 1, false),
    'Alt+ArrowUp': () => step(session, -1, false),
    'Alt+Shift+ArrowDown': () => step(session, 1, true),
    'Alt+Shift+ArrowUp': () => step(session, -1, true),
    'Alt+N': () => show('new'),
  }) ?? callShortcut(event, session)
}

export function useShortcuts(show: (dialog: DialogName) => void): void {
  const session = useSession()
  useEffect(() => {
    const pressed = (event: KeyboardEvent) => {
      if (event.defaultPrevented) return
      const act = meaning(event, session, show)
      if (act === null) return
      event.preventDefault()
      act()
    }
    addEventListener('keydown', pressed)
    return () => removeEventListener('keydown', pressed)
  }, [session, show])
}
