/** Merges pages and live messages into the window of messages that a room shows. */
import type { Message, MessageState } from '../api/types'
import { WINDOW_DROP, WINDOW_LIMIT } from './state'

const RANK: Record<MessageState, number> = { pending: 0, sent: 1, failed: 2, settled: 3 }

/** Returns the newer of two versions of a message, so that a late answer does not undo a change. */
function newer(known: Message, incoming: Message): Message {
  if (known.deleted === true && incoming.deleted !== true) return known
  if (RANK[incoming.state] < RANK[known.state]) return known
  if (incoming.state !== known.state || incoming.position !== known.position) return incoming
  return incoming.held_by >= known.held_by ? incoming : { ...incoming, held_by: known.held_by }
}

/** Whether a message has no position and still waits for one. A failed one never gets one, nor one from before the device entered again. */
export function awaitsPosition(message: Message): boolean {
  return message.position === null && (message.state === 'pending' || message.state === 'sent')
}

/** Sorts messages by position, and those that never get one by time. The others follow in the given order. */
function inOrder(messages: Iterable<Message>): Message[] {
  const settled: Message[] = []
  const unplaced: Message[] = []
  const tail: Message[] = []
  for (const message of messages) {
    if (message.position !== null) settled.push(message)
    else if (awaitsPosition(message)) tail.push(message)
    else unplaced.push(message)
  }
  settled.sort((a, b) => (a.position ?? 0) - (b.position ?? 0))
  for (const message of unplaced) {
    const before = settled.findLastIndex((other) => other.sent_at <= message.sent_at)
    settled.splice(before + 1, 0, message)
  }
  return [...settled, ...tail]
}

/** Merges a page. Its order counts for messages that are not settled. */
export function mergePage(known: readonly Message[], incoming: readonly Message[]): Message[] {
  const before = new Map(known.map((message) => [message.id, message]))
  const merged = new Map<string, Message>()
  for (const message of incoming) {
    const old = before.get(message.id)
    merged.set(message.id, old === undefined ? message : newer(old, message))
  }
  for (const message of known) if (!merged.has(message.id)) merged.set(message.id, message)
  return inOrder(merged.values())
}

/** Merges live messages. New ones go to the end. */
export function mergeLive(known: readonly Message[], incoming: readonly Message[]): Message[] {
  const merged = new Map(known.map((message) => [message.id, message]))
  for (const message of incoming) {
    const old = merged.get(message.id)
    merged.set(message.id, old === undefined ? message : newer(old, message))
  }
  return inOrder(merged.values())
}

export interface Window {
  messages: Message[]
  cutOlder: boolean
  cutNewer: boolean
}

/** Limits the window by dropping messages at the end that the user is not reading. */
export function cutWindow(messages: Message[], reading: 'older' | 'newer'): Window {
  if (messages.length <= WINDOW_LIMIT) return { messages, cutOlder: false, cutNewer: false }
  const keep = WINDOW_LIMIT - WINDOW_DROP
  return reading === 'older'
    ? { messages: messages.slice(0, keep), cutOlder: false, cutNewer: true }
    : { messages: messages.slice(-keep), cutOlder: true, cutNewer: false }
}

export function firstPosition(messages: readonly Message[]): number | null {
  return messages.find((message) => message.position !== null)?.position ?? null
}

export function lastPosition(messages: readonly Message[]): number | null {
  return messages.findLast((message) => message.position !== null)?.position ?? null
}
