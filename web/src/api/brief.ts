/** The page asks for brief live events: a message that it has received comes only with its position when it settles. */
import type { BriefEvent, LiveEvent, Message } from './types'

/** Returns a function that turns the brief events of one connection into whole ones. */
export function eventExpander(): (event: BriefEvent) => LiveEvent {
  /** The unsettled messages by chat and id, as they last came. */
  const unsettled = new Map<string, Message>()
  const record = (message: Message) => {
    const key = `${message.chat} ${message.id}`
    if (message.position === null && message.deleted !== true) unsettled.set(key, message)
    else unsettled.delete(key)
  }
  const expand = (event: BriefEvent): LiveEvent => {
    if (event.type !== 'placed') return event
    const { seq, run, chat, places } = event
    const messages = places.flatMap((place): Message[] => {
      const message = unsettled.get(`${chat} ${place.id}`)
      return message === undefined ? [] : [{ ...message, ...place, state: 'settled' }]
    })
    return messages.length === places.length ? { seq, run, type: 'settled', chat, messages } : { seq, run, type: 'reset' }
  }
  return (brief) => {
    const event = expand(brief)
    if (event.type === 'message' && event.message !== undefined) record(event.message)
    if (event.type === 'settled') event.messages?.forEach(record)
    if (event.type === 'deleted' || event.type === 'cleared') {
      for (const [key, message] of unsettled) if (message.chat === event.chat) unsettled.delete(key)
    }
    return event
  }
}
