/** Takes a member who opens an invite link again straight to its chat. */
import type { Chat } from '../api/types'
import { storedAnswers } from '../state/storage'
import type { Store } from '../state/store'
import { sha256 } from './digest'
import { findInvitation } from './invite'

const chatOf = (link: string) => findInvitation(link)?.chat ?? ''
const choiceKey = async (link: string) => `chose browser ${await sha256(chatOf(link))}`

/** Records that the user has chosen this browser for the chat of a link, so that the entrance need not ask again. */
export const rememberChoice = async (link: string) => storedAnswers.set(await choiceKey(link))

/** Reports whether the user has chosen this browser for the chat of a link. Only the node knows whether they are still a member. */
export const hasChosenBrowser = async (link: string) => storedAnswers.get(await choiceKey(link))

/** A device that is out of a chat, or cut off from its members, may need the invitation to get back in. */
const needsNoInvite = ({ phase, apart, problem }: Chat) => (phase === 'live' || phase === 'lobby') && apart === undefined && problem === undefined

/** Opens the chat of a link if the user is in it, and else offers the link in the join form. It waits until the chats are loaded. */
export function openOrOffer(store: Store, link: string): void {
  const decide = () => {
    const { gate, rooms } = store.get()
    if (gate.kind !== 'ready') return
    unsubscribe()
    const chat = rooms[chatOf(link)]?.chat
    store.dispatch({ type: 'lasting', change: chat !== undefined && needsNoInvite(chat) ? { wantedChat: chat.id } : { invitedBy: link } })
  }
  const unsubscribe = store.subscribe(decide)
  decide()
}
