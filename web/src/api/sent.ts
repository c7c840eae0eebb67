/** Tells of the polls that this page sends. All else goes through the room's outbox. */
import type { Message } from './types'

const listeners = new Set<(message: Message) => void>()

/** Adds a listener, and returns a function that removes it. */
export function onSent(listener: (message: Message) => void): () => void {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

export function sent(message: Message): Message {
  for (const listener of listeners) listener(message)
  return message
}
