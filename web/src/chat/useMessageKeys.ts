import { type KeyboardEvent, type MouseEvent, type RefObject, type SyntheticEvent, useCallback, useRef, useState } from 'react'
import type { Message } from '../api/types'
import { useToggleStar } from '../stars/Star'
import { hasContent, type Rights } from '../state/rights'
import { useOpenThread } from '../threads/Replies'
import type { MessageAction } from './MessageRow'
import { lastVisible } from './measures'
import type { useMessageActions } from './useMessageActions'
import { keyName } from '../ui/shortcut'

/** Shortcuts for the focused message. */
const KEYS: Record<string, MessageAction | 'forward' | 'copy' | 'star' | 'thread'> = { r: 'reply', t: 'thread', e: 'edit', '+': 'react', delete: 'delete', m: 'menu', f: 'forward', c: 'copy', s: 'star', ' ': 'select' }

/** Moves the focus to the previous or next message, or to the last visible one if none has it. */
function moveFocus(list: HTMLElement, by: 1 | -1): void {
  const all = [...list.querySelectorAll<HTMLElement>('[data-message]')]
  const at = all.findIndex((element) => element.contains(document.activeElement))
  const next = at < 0 ? lastVisible(list) : all[Math.min(all.length - 1, Math.max(0, at + by))]
  next?.focus()
}

const elementAt = (event: SyntheticEvent) => (event.target as HTMLElement).closest<HTMLElement>('[data-message]')

interface KeysOptions {
  list: RefObject<HTMLDivElement | null>
  messages: ReadonlyMap<string, Message>
  rights: (message: Message) => Rights
  actions: ReturnType<typeof useMessageActions>
  onEnd: () => void
}

/** Event handlers for the message list: moving the focus, shortcuts, and the menu on right click. */
export function useMessageKeys({ list, messages, rights, actions, onEnd }: KeysOptions) {
  const [focused, setFocused] = useState<string | null>(null)
  const threadOpener = useOpenThread()
  const toggleStar = useToggleStar()
  const onFocus = useCallback((event: SyntheticEvent) => setFocused(elementAt(event)?.dataset['message'] ?? null), [])

  // A click gives a message the focus without showing it, so letters are no shortcuts then.
  const clicked = useRef<HTMLElement | null>(null)
  const onMouseDown = (event: MouseEvent) => {
    clicked.current = (event.target as HTMLElement).closest('a, button, input') === null ? elementAt(event) : null
  }
  const onBlur = (event: SyntheticEvent) => {
    if (event.target === clicked.current && document.hasFocus()) clicked.current = null
  }

  /** Carries out a shortcut. Returns false if the key is not one. */
  const act = (key: string, element: HTMLElement): boolean => {
    const message = messages.get(element.dataset['message'] ?? '')
    const action = KEYS[key]
    if (message === undefined || action === undefined || (action === 'select' && actions.selected === null)) return false
    const can = rights(message)
    if (action === 'thread') {
      threadOpener(message)?.()
    } else if (action === 'star') {
      toggleStar(message)
    } else if (action === 'copy' || action === 'forward') {
      if (hasContent(message)) actions[action](message)
    } else if (action === 'delete' && !can.remove) {
      if (message.deleted !== true) actions.act('deleteHere', message, element)
    } else if ({ reply: can.reply, edit: can.edit, react: can.react, delete: true, deleteHere: true, menu: true, select: true, resend: false, state: false }[action]) {
      actions.act(action, message, element)
    }
    return true
  }

  const onKeyDown = (event: KeyboardEvent) => {
    const box = list.current
    if (box === null || event.ctrlKey || event.metaKey || event.altKey) return
    const active = document.activeElement?.matches('[data-message]') === true ? (document.activeElement as HTMLElement) : null
    if ((active === null ? event.target === box : active === clicked.current) && actions.selected === null && /^[^\s?]$/u.test(event.key)) {
      document.querySelector<HTMLElement>('.composer-field')?.focus() // the letter follows the focus
      return
    }
    if (event.key.startsWith('Arrow')) clicked.current = null
    if (event.key === 'ArrowUp') moveFocus(box, -1)
    else if (event.key === 'ArrowDown') moveFocus(box, 1)
    else if (event.key === 'End') onEnd()
    else if (event.key === 'Escape' && actions.selected !== null) actions.endSelection()
    else if (active === null || !act(keyName(event), active)) return
    event.preventDefault()
  }

  /** Opens the message menu, except on links and selected text, where the browser's menu is more useful. */
  const onContextMenu = (event: MouseEvent) => {
    const element = elementAt(event)
    const message = messages.get(element?.dataset['message'] ?? '')
    const browserMenu = (event.target as HTMLElement).closest('a, input') !== null || getSelection()?.isCollapsed === false
    if (element === null || message === undefined || browserMenu) return
    event.preventDefault()
    actions.openMenuAt(message, event.clientX, event.clientY, element)
  }
  return { focused, onFocus, onBlur, onMouseDown, onKeyDown, onContextMenu }
}
