import { type KeyboardEvent, useId, useMemo, useState } from 'react'
import { ChatFace } from './ChatFace'
import { chatTitle } from '../state/directory'
import { canPost } from '../state/rights'
import { sortedRooms, type Room, unreadOf } from '../state/state'
import { directionOfField } from '../text/direction'
import { fitting } from '../text/fit'
import { formatUnread } from '../text/time'
import { isComposing } from '../ui/composing'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { useStore } from '../state/context'

const SHOWN_LIMIT = 9

/** Returns the chats whose title fits, the best first, and then those with a member whose name does. */
export function matching(rooms: readonly Room[], words: string): Room[] {
  const byTitle = fitting(rooms, words, 'inside', (room) => room.chat.title)
  const names = [...new Set(rooms.flatMap((room) => room.chat.members.map(({ name }) => name)))]
  const byMember = fitting(names, words, 'begins', (name) => name).flatMap((name) => rooms.filter((room) => room.chat.members.some((member) => member.name === name)))
  return [...new Set([...byTitle, ...byMember])]
}

interface ChatSearchProps {
  onChoose: (room: Room) => void
  /** Offers only chats that the user can write in, without a group that has started anew: the left-out still read that. */
  writable?: boolean
  /** The ids of the chosen chats, if several can be chosen. Then all chats are listed. */
  chosen?: readonly string[]
}

/** Finds a chat by its name or a member's name. */
export function ChatSearch({ onChoose, writable = false, chosen }: ChatSearchProps) {
  const rooms = useStore((state) => state.rooms)
  const [words, setWords] = useState('')
  const [at, setAt] = useState(0)
  const id = useId()
  const several = chosen !== undefined
  const found = useMemo(() => {
    const isWritable = ({ chat }: Room) => canPost(chat, chat.me)
    const listed = sortedRooms(rooms).filter((room) => !writable || isWritable(room))
    return matching(listed, words).slice(0, several ? undefined : SHOWN_LIMIT)
  }, [rooms, words, writable, several])

  const choose = (room: Room | undefined) => room !== undefined && onChoose(room)
  const move = (to: number) => {
    setAt(to)
    document.getElementById(`${id}-${to}`)?.scrollIntoView({ block: 'nearest' })
  }
  const pressed = (event: KeyboardEvent) => {
    if (isComposing(event.nativeEvent)) return
    const by = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0
    if (by !== 0) move((at + by + found.length) % Math.max(1, found.length))
    else if (event.key === 'Enter') choose(found[at])
    else return
    event.preventDefault()
  }
  return (
    <>
      <input
        className="input"
        role="combobox"
        aria-label={t('Name of a chat or member')}
        aria-expanded="true"
        aria-controls={id}
        aria-activedescendant={found[at] === undefined ? undefined : `${id}-${at}`}
        placeholder={t('Name of a chat or member')}
        value={words}
        dir={directionOfField(words)}
        onChange={(event) => {
          setWords(event.target.value)
          setAt(0)
        }}
        onKeyDown={pressed}
      />
      <div role="listbox" id={id} aria-label={t('Chats')} aria-multiselectable={several} className={several ? 'switcher-list switcher-several' : 'switcher-list'} tabIndex={-1}>
        {found.map((room, place) => (
          <div
            key={room.chat.id}
            role="option"
            id={`${id}-${place}`}
            aria-selected={chosen?.includes(room.chat.id) ?? place === at}
            tabIndex={-1}
            className={place === at ? 'switcher-item is-active' : 'switcher-item'}
            onPointerMove={() => setAt(place)}
            onClick={() => choose(room)}
            onKeyDown={pressed}
          >
            <ChatFace chat={room.chat} />
            <bdi className="switcher-title">{chatTitle(rooms, room.chat)}</bdi>
            {several && <span className="switcher-tick">{chosen.includes(room.chat.id) && <Icon name="check" />}</span>}
            {!several && unreadOf(room) > 0 && <span className="badge">{formatUnread(unreadOf(room))}<span className="visually-hidden"> {t('unread')}</span></span>}
          </div>
        ))}
      </div>
      <p role="status" className="hint">{found.length === 0 ? t('No chats found.') : ''}</p>
    </>
  )
}
