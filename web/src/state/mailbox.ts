/** Mailboxes: what the user has agreed to, when a chat gets one, and what waits in it. */
import { problemOf } from '../api/request'
import type { Chat, Message, NetworkChange, NetworkSettings } from '../api/types'
import { headingOf } from '../words/fromNode'
import { t } from '../words/words'
import { can } from './capabilities'
import { awaitsPosition } from './messages'
import { people } from './people'
import type { SessionCore } from './sessionCore'
import type { Room, State } from './state'

/** Whether the question about mailboxes is still open on this device. */
export function isUnasked(settings: NetworkSettings | null): boolean {
  return settings?.mailboxes_asked === false && settings.mailboxes_fixed !== true
}

/** Whether the mailbox of a chat or a join needs consent to public relays. One at the chat's own server does not. */
export const needsConsent = (of: Pick<Chat, 'mailbox' | 'own_mailbox'> | null) => of?.mailbox === true && of.own_mailbox !== true

/** Whether this device leaves a chat's messages at its relays. */
export function usesMailbox({ network }: Pick<State, 'network'>, chat: Chat | undefined): boolean {
  if (chat?.mailbox !== true || network === null) return false
  return network.mailboxes === true || (!needsConsent(chat) && network.mailboxes_fixed !== true)
}

/** Whether this device uses the mailbox at the own server of any chat. */
export const usesOwnMailbox = (state: State) => Object.values(state.rooms).some(({ chat }) => !needsConsent(chat) && usesMailbox(state, chat))

export async function loadNetwork({ store, api }: SessionCore): Promise<NetworkSettings> {
  const settings = await api.networkSettings()
  store.dispatch({ type: 'network', settings })
  return settings
}

export async function changeNetwork({ store, api }: SessionCore, change: NetworkChange): Promise<void> {
  store.dispatch({ type: 'network', settings: await api.changeNetwork(change) })
}

/** The requests under way to turn a mailbox on, by chat. A second one could choose other relays than a link has just named. */
const turningOn = new Map<string, Promise<boolean>>()

/** Turns a chat's mailbox on, if the user may. Returns whether the chat has one. A failure is shown, and stops nothing else. */
export function turnOn(session: SessionCore, chat: string): Promise<boolean> {
  const request = turningOn.get(chat) ?? requestMailbox(session, chat).finally(() => turningOn.delete(chat))
  turningOn.set(chat, request)
  return request
}

async function requestMailbox(session: SessionCore, chat: string): Promise<boolean> {
  try {
    const { relays, may_change: may } = await session.api.mailbox(chat)
    if (relays.length > 0 || !may) return relays.length > 0
    await session.api.setMailbox(chat)
    session.refresh(chat)
    return true
  } catch (error) {
    const problem = problemOf(error)
    const why = `${headingOf(problem)} ${t('You can try again in the chat’s details.')}`
    const title = can(session.store.get(), 'connections') ? t('For now, messages arrive only while you are online together') : t('This chat has no mailbox yet')
    session.store.dispatch({ type: 'toast', toast: { tone: 'problem', title, detail: why } })
    return false
  }
}

const isAlone = (chat: Chat) => people(chat, chat.me).every((person) => person.you)

/** Gives a chat that was just created with people a mailbox, if the user has agreed to those. */
export async function turnOnIfNew(session: SessionCore, chat: Chat): Promise<void> {
  if (session.store.get().network?.mailboxes === true && isAlone(chat)) await turnOn(session, chat.id)
}

/**
 * Does what must come before an invite link, which names the chat's relays. Returns false if the user has to be asked first.
 * A chat gets a mailbox unasked only at its first invite: later, off is somebody's choice.
 */
export async function prepareInvite(session: SessionCore, chat: Chat): Promise<boolean> {
  if (chat.phase !== 'live') return true
  const settings = await loadNetwork(session)
  if (usesMailbox({ network: settings }, chat)) return true
  if (isUnasked(settings)) return chat.mailbox !== true && !(await session.api.mailbox(chat.id)).may_change
  if (settings.mailboxes === true && isAlone(chat) && (await session.api.invites(chat.id)).invites.length === 0) await turnOn(session, chat.id)
  return true
}

/** Whether no other device is known to have a message of this device. */
export function isOnlyHere(chat: Chat, message: Message): boolean {
  if (message.author.device !== chat.me || message.deleted === true) return false
  if (awaitsPosition(message)) return message.state === 'pending' || message.mailed === true
  const isHeld = chat.members.some((member) => member.device !== chat.me && member.held >= (message.position ?? Infinity))
  return (message.only_here === true || message.mailed === true) && !isHeld
}

/** The messages of this device that wait for somebody. */
export function undelivered({ chat, messages }: Room): Message[] {
  const isShared = chat.members.length > 1 || (chat.invited ?? []).length > 0
  return isShared && chat.phase === 'live' ? messages.filter((message) => isOnlyHere(chat, message)) : []
}
