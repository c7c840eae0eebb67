/** The server that takes the user's new chats, and the one question about it. */
import type { Chat, HomeServer } from '../api/types'
import { shared } from '../ui/shared'
import { usesOwnMailbox } from './mailbox'
import type { SessionCore } from './sessionCore'
import type { State } from './state'

/** `cancel` starts no chat. */
export type HomeAnswer = 'always' | 'not now' | 'cancel'

export const homeQuestion = shared<{ server: HomeServer; answer: (given: HomeAnswer) => void } | null>(null)

/** The user has unticked the server in the dialog for a new chat. */
export const skipsHomeServer = shared(false)

/** The last screen, which the browser app shows before its node runs, has no network settings. Only the node can tell then. */
function mayHaveHomeServer(state: State): boolean {
  if (state.network !== null) return usesOwnMailbox(state)
  return Object.values(state.rooms).some(({ chat }) => chat.own_mailbox === true)
}

export async function loadHomeServer(session: SessionCore): Promise<HomeServer | null> {
  return mayHaveHomeServer(session.store.get()) ? ((await session.api.homeServer()).server ?? null) : null
}

function isUntitledWith(chat: Chat, people: readonly string[]): boolean {
  const there = new Set([...chat.members.filter(({ keeper }) => !keeper), ...(chat.invited ?? [])].map(({ account }) => account))
  return chat.untitled === true && there.size === people.length + 1 && people.every((account) => there.has(account))
}

/** Reports whether the user may have a home server, and the node would create this chat rather than open one that exists. */
export function mayGetHomeServer(state: State, title: string, people: readonly string[]): boolean {
  const exists = title === '' && Object.values(state.rooms).some(({ chat }) => isUntitledWith(chat, people))
  return !exists && mayHaveHomeServer(state)
}

/** Asks about the server if the user has not answered yet. Returns false if no chat is to be started. */
export async function askAboutHomeServer(session: SessionCore): Promise<boolean> {
  const server = await loadHomeServer(session).catch(() => null) // creating the chat reports what is wrong
  if (server === null || server.use !== undefined) return true
  const given = await new Promise<HomeAnswer>((answer) => homeQuestion.set({ server, answer }))
  homeQuestion.set(null)
  return given === 'always' ? session.attempt(session.api.answerHomeServer(server.chat, true)) : given === 'not now'
}
