/** Holds the state and notifies subscribers when it changes. */
import type { LiveEvent } from '../api/types'
import { reduce } from './reduce'
import { type Action, initialState, type State } from './state'

/** Live events are collected for this long before the page is drawn again: hundreds may arrive at once. */
const COLLECT_MS = 30
/** A message that comes this long after the last is no part of a burst, and is drawn without that delay. */
const BURST_GAP_MS = 250

/** A draft is not collected: who misses that it came and went would bring back one that was sent elsewhere. */
function changesDraft(before: State, after: State, event: LiveEvent): boolean {
  const draftIn = ({ rooms }: State) => ('chat' in event ? rooms[event.chat ?? '']?.chat.desk.draft : '') ?? ''
  return draftIn(before) !== draftIn(after)
}

export class Store {
  #state: State = initialState
  readonly #listeners = new Set<() => void>()
  #collecting: ReturnType<typeof setTimeout> | undefined
  #lastMessageAt = -Infinity

  get = (): State => this.#state

  dispatch = (action: Action): void => {
    const before = this.#state
    this.#state = reduce(before, action)
    if (this.#state === before) return
    if (action.type === 'live' && !changesDraft(before, this.#state, action.event)) this.#collect(action.event)
    else this.#notify()
  }

  #collect({ type }: LiveEvent): void {
    const now = performance.now()
    if (type === 'message' && now - this.#lastMessageAt >= BURST_GAP_MS) {
      clearTimeout(this.#collecting)
      this.#collecting = setTimeout(this.#notify, 0)
    }
    if (type === 'message') this.#lastMessageAt = now
    this.#collecting ??= setTimeout(this.#notify, COLLECT_MS)
  }

  readonly #notify = (): void => {
    clearTimeout(this.#collecting)
    this.#collecting = undefined
    for (const listener of this.#listeners) listener()
  }

  subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }
}
