import { useSyncExternalStore } from 'react'

/** Returns a value that parts of the page share, and that the node does not know of. */
export function shared<T>(value: T) {
  const listeners = new Set<() => void>()
  const get = () => value
  const subscribe = (listener: () => void) => {
    listeners.add(listener)
    return () => void listeners.delete(listener)
  }
  const set = (next: T) => {
    value = next
    for (const listener of listeners) listener()
  }
  return { get, set, subscribe, useValue: () => useSyncExternalStore(subscribe, get) }
}
