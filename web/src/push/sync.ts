/** Keeps the service worker's directory in step with the page, and closes the notifications of the chats that are read. */
import type { Api } from '../api/client'
import type { Chat } from '../api/types'
import { chatTitle, everybody } from '../state/directory'
import { partnerOf } from '../state/partner'
import { accountOf } from '../state/people'
import { isMuted, type Room, type State, unreadOf } from '../state/state'
import type { Store } from '../state/store'
import { displayName, displayNames } from '../text/namesakes'
import { hidesText } from '../webapp/wakeState'
import { currentLanguage } from '../words/words'
import { type ChatEntry, eraseDirectory, type Settings, writeChats } from './database'
import { canOpenExcerpts } from './excerpt'
import { renewExcerptKey } from './excerptKeys'

const isMember = ({ phase }: Chat) => phase !== 'left' && phase !== 'removed'

function namesIn(rooms: State['rooms'], chat: Chat): Record<string, string> {
  const labels = displayNames([], everybody(rooms))
  const others = chat.members.filter(({ account, keeper }) => !keeper && account !== accountOf(chat, chat.me))
  return Object.fromEntries(others.map(({ device, account, name }) => [device, displayName(labels, { account, name })]))
}

/** Writes only what has changed. Call one method at a time. */
export class DirectoryWriter {
  readonly #api: Api
  /** null: the user wants no pushes. */
  #settings: Settings | null = null
  #hasKey = false
  /** By chat: the room that was last written, and its entry as JSON. */
  #written = new Map<string, { room: Room; json: string }>()
  #isStale = true

  constructor(api: Api) {
    this.#api = api
  }

  /** Reads the user's choices again, and renews the excerpt key. */
  async reload(): Promise<void> {
    const [wake, { show, sound }] = await Promise.all([this.#api.wake.get(), this.#api.notifications()])
    const settings = wake.on ? { show, sound, language: currentLanguage() } : null
    const showsText = show === 'text' && (await canOpenExcerpts())
    const hasKey = wake.previews === 'on' && showsText
    this.#isStale ||= JSON.stringify(settings) !== JSON.stringify(this.#settings) || hasKey !== this.#hasKey
    this.#settings = settings
    this.#hasKey = hasKey
    hidesText.set(!showsText)
    await renewExcerptKey(this.#api, wake, showsText)
  }

  async write({ gate, isStale, rooms }: State): Promise<void> {
    if (gate.kind === 'opening' || isStale) return
    const settings = this.#settings
    const chats = Object.values(rooms).filter(({ chat }) => isMember(chat))
    if (settings === null || gate.kind !== 'ready') return this.#erase()
    if (this.#isStale) this.#written.clear()
    const entries = await Promise.all(chats.map((room) => this.#entryOf(rooms, room, settings)))
    const changed = entries.filter(({ entry, json }) => json !== this.#written.get(entry.id)?.json).map(({ entry }) => entry)
    const all = new Set(entries.map(({ entry }) => entry.id))
    const needsWrite = this.#isStale || changed.length > 0 || all.size !== this.#written.size
    if (needsWrite) await writeChats(settings, changed, all)
    this.#written = new Map(entries.map(({ entry, room, json }) => [entry.id, { room, json }]))
    this.#isStale = false
  }

  async #erase(): Promise<void> {
    if (this.#isStale || this.#written.size > 0) await eraseDirectory()
    this.#written.clear()
    this.#isStale = this.#settings !== null
  }

  async #entryOf(rooms: State['rooms'], room: Room, { show }: Settings): Promise<{ entry: ChatEntry; room: Room; json: string }> {
    const { chat } = room
    const isNamed = show !== 'nothing'
    const entry = {
      id: chat.id, title: isNamed ? chatTitle(rooms, chat) : undefined, isPair: partnerOf(chat) !== undefined, names: isNamed ? namesIn(rooms, chat) : {},
      authors: await this.#authorsOf(room), unread: isMuted(chat.desk) ? 0 : unreadOf(room),
    }
    return { entry, room, json: JSON.stringify(entry) }
  }

  async #authorsOf(room: Room): Promise<Record<string, number>> {
    if (!this.#hasKey) return {}
    const last = this.#written.get(room.chat.id)
    if (last?.room.chat === room.chat && last.room.last === room.last) return (JSON.parse(last.json) as ChatEntry).authors
    return this.#api.wake.previewAuthors(room.chat.id).catch(() => ({})) // the chat may be gone
  }
}

/** Whether a chat's notification says nothing new. Until the mailbox is read, its message may not have arrived. */
const isRead = (room: Room, { selected }: State) => room.chat.id === selected || (unreadOf(room) === 0 && room.chat.mail === undefined)

/** Calls `close` for the notification of each chat that the user reads or deletes. */
export function closeReadNotifications(store: Store, close: (chat: string) => void): void {
  let unread = new Set<string>()
  let known = new Set<string>()
  const check = () => {
    const state = store.get()
    if (state.isStale) return
    const rooms = Object.values(state.rooms)
    const before = { unread, known }
    known = new Set(rooms.map(({ chat }) => chat.id))
    unread = new Set(rooms.filter((room) => document.hidden || !isRead(room, state)).map(({ chat }) => chat.id))
    const gone = [...before.known].filter((id) => !known.has(id))
    const read = [...known].filter((id) => !unread.has(id) && (before.unread.has(id) || !before.known.has(id)))
    for (const id of [...gone, ...read]) close(id)
  }
  store.subscribe(check)
  document.addEventListener('visibilitychange', check)
}
