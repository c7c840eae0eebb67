import type { Chat } from '../api/types'
import { can } from './capabilities'
import { askAboutHomeServer, mayGetHomeServer, skipsHomeServer } from './homeServer'
import { turnOnIfNew } from './mailbox'
import { openOfferFrom } from './offered'
import type { SessionCore } from './sessionCore'

interface NewChat {
  title: string
  people: string[] | undefined
  history: boolean | undefined
}

/** Creates a chat with its server or mailbox, unless the only person has offered one. Returns whether something is shown. */
export async function startChat(session: SessionCore, { title, people, history }: NewChat, show: (created: Promise<Chat>) => Promise<boolean>): Promise<boolean> {
  if (title === '' && people?.length === 1 && openOfferFrom(session.store.get(), people[0])) return true
  if (mayGetHomeServer(session.store.get(), title, people ?? []) && !(await askAboutHomeServer(session))) return false
  const created = session.api.createChat(title, people, history, skipsHomeServer.get())
  const needsMailbox = (people ?? []).length > 0 || !can(session.store.get(), 'connections')
  if (needsMailbox) session.inBackground(created.then((chat) => turnOnIfNew(session, chat)))
  return show(created)
}
