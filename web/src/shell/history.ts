/**
 * Keeps the browser's history like the screen: one entry for the list of chats, one for the open chat, and one for each layer
 * over them. So going back closes the topmost thing. Entries hold numbers and a chat's id, and all have the same address.
 */
import type { Session } from '../state/session'
import { layers } from '../ui/layers'
import { ONE_COLUMN } from '../ui/useMedia'

interface Entry {
  /** How many of the page's entries are before this one. */
  depth: number
  /** The depth of the entry that shows the chat without layers. */
  floor: number
  chat: string | null
}

const FIRST: Entry = { depth: 0, floor: 0, chat: null }
/** A browser says nothing if the entry to go back to is gone: it keeps only about 50. */
const ARRIVAL_MS = 2_000

const isEntry = (state: unknown): state is Entry => typeof (state as Partial<Entry> | null)?.depth === 'number'

const currentEntry = (): Entry | null => (isEntry(history.state) ? history.state : null)

/** A mini app can add entries of its own. `history.go` counts them, and the Navigation API does not. */
function goBack(steps: number): void {
  if (!('navigation' in globalThis) || navigation.currentEntry === null) return history.go(-steps)
  const target = navigation.entries()[navigation.currentEntry.index - steps]
  if (target === undefined) return
  const { committed, finished } = navigation.traverseTo(target.key)
  void Promise.allSettled([committed, finished])
}

class History {
  readonly #session: Session
  /** The entry at which the browser is. */
  #at = currentEntry() ?? FIRST
  /** The chat on the screen, and the depth of its entry. */
  #shown: Omit<Entry, 'depth'> = this.#at
  /** The timer that runs while the page itself goes back. */
  #returning: ReturnType<typeof setTimeout> | undefined
  #isPlanned = false

  constructor(session: Session) {
    this.#session = session
    if (location.hash !== '') this.#write('replaceState', this.#at.depth) // or going back to it would count as a new address
  }

  /** Updates the history after everything that happens at once: a dialog takes over the entry of the menu that opened it. */
  plan = (): void => {
    if (this.#isPlanned) return
    this.#isPlanned = true
    setTimeout(() => {
      this.#isPlanned = false
      this.#update()
    })
  }

  /** Follows the browser to another entry. */
  moved = (): void => {
    const entry = currentEntry()
    const isNewAddress = entry === null && location.hash !== ''
    this.#at = entry ?? (isNewAddress ? { ...this.#at, depth: this.#at.depth + 1 } : FIRST)
    if (entry === null) history.replaceState(this.#at, '')
    if (isNewAddress) return // `hashchange` follows, and has to see the address
    if (this.#returning === undefined) this.#show(this.#at)
    this.#arrived()
  }

  #arrived(): void {
    clearTimeout(this.#returning)
    this.#returning = undefined
    this.plan()
  }

  /** Shows the entry to which the user went. A layer that is closed does not open again. */
  #show(entry: Entry): void {
    const { floor } = this.#shown
    if (entry.depth >= floor && entry.floor <= floor) return layers.closeAbove(entry.depth - floor)
    layers.closeAbove(0)
    this.#shown = entry
    this.#session.select(entry.chat)
  }

  /** Where the list is beside the chat, each chat has an entry of its own. Otherwise back leads to the list. */
  #floorFor(chat: string | null): number {
    if (chat === null) return 0
    if (chat === this.#shown.chat) return this.#shown.floor
    return matchMedia(ONE_COLUMN).matches ? 1 : this.#shown.floor + 1
  }

  #update(): void {
    const { gate, selected: chat } = this.#session.store.get()
    if (this.#returning !== undefined || gate.kind === 'opening') return // after a reload the chat is still to come
    const floor = this.#floorFor(chat)
    this.#shown = { floor, chat }
    const depth = floor + layers.count()
    if (this.#at.depth > depth) return this.#returnTo(depth)
    if (this.#at.depth >= floor && (this.#at.floor !== floor || this.#at.chat !== chat)) this.#write('replaceState', this.#at.depth)
    while (this.#at.depth < depth) this.#write('pushState', this.#at.depth + 1)
  }

  #returnTo(depth: number): void {
    this.#returning = setTimeout(() => {
      this.#write('replaceState', depth)
      this.#arrived()
    }, ARRIVAL_MS)
    goBack(this.#at.depth - depth)
  }

  #write(how: 'pushState' | 'replaceState', depth: number): void {
    this.#at = { ...this.#shown, depth }
    history[how](this.#at, '')
  }
}

export function followHistory(session: Session): void {
  const { plan, moved } = new History(session)
  session.store.subscribe(plan)
  layers.watch(plan)
  addEventListener('popstate', moved)
  addEventListener('hashchange', plan)
}

/**
 * Calls `follow` when an address that differs only in its fragment is opened in this tab. An earlier entry of the page may still
 * have an earlier link. Going back to it opens nothing, and keeps the newer address.
 */
export function onNewAddress(follow: () => void): void {
  let isOwnEntry = false
  addEventListener('popstate', (event) => { isOwnEntry = isEntry(event.state) })
  addEventListener('hashchange', ({ oldURL }) => (isOwnEntry ? history.replaceState(history.state, '', oldURL) : follow()))
}
