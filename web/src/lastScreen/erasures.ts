/** Says which requests and events may erase or hide something that the last screen has. */
import type { BriefEvent, Message } from '../api/types'

/** The requests that change something and erase nothing. Any other does, so a new route is safe by default. */
const HARMLESS = [
  /^POST \/chats\/[^/]+\/(?:messages|files|polls|read|typing|watch|invites)$/u,
  /^PATCH \/chats\/[^/]+\/desk$/u,
  /^\w+ \/chats\/[^/]+\/(?:call|apps)(?:\/|$)/u,
  /^PUT \/chats\/[^/]+\/messages\/[^/]+\/\d+\/reactions\//u,
  /^POST \/(?:uploads|pasted|qr|link-previews|notifications\/offers)$/u,
  /^\w+ \/wake(?:\/|$)/u,
]

export function mayErase(method: string, path: string): boolean {
  const request = `${method.toUpperCase()} ${path.split('?')[0]}`
  return !request.startsWith('GET ') && !HARMLESS.some((pattern) => pattern.test(request))
}

/** What the last screen has, or is about to have. */
export interface Contents {
  hasMessage(id: string): boolean
  hasChat(id: string): boolean
}

function isWithdrawn(message: Message, stored: Contents): boolean {
  const isRewritten = message.deleted === true || message.deleted_here === true || message.edited_at !== undefined
  const isHidden = message.discarded === true || message.problem !== undefined || message.expires_at !== undefined
  return isRewritten || (isHidden && stored.hasMessage(message.id))
}

export function erases(event: BriefEvent, stored: Contents): boolean {
  switch (event.type) {
    case 'reset': case 'cleared': case 'deleted':
      return true
    case 'placed':
      return event.places.some((place) => 'expires_at' in place && stored.hasMessage(place.id))
    case 'message':
      return event.message === undefined || isWithdrawn(event.message, stored)
    case 'settled':
      return event.messages?.some((message) => isWithdrawn(message, stored)) ?? true
    case 'members':
      return event.detail?.blocked === true && stored.hasChat(event.chat)
    default:
      return false
  }
}
