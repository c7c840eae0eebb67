/** What this node can do, of the things that not every node can. The page offers nothing else. */
import type { Chat, Node } from '../api/types'
import type { State } from './state'

export type Capability = NonNullable<Node['capabilities']>[number]

/** A node that has not described itself yet is locked or starting, which only an installed one shows. */
export const can = ({ node }: Pick<State, 'node'>, capability: Capability) => node?.capabilities?.includes(capability) ?? true

/** Whether this device has links in a chat, and so presence and large files. A browser has them only through the chat's server. */
export const hasLinks = (state: Pick<State, 'node'>, chat: Chat | undefined) => can(state, 'connections') || chat?.linked === true

/** Whether files of any size travel in a chat: now, or when the link to its server is back. */
export const carriesLargeFiles = (state: Pick<State, 'node'>, chat: Chat | undefined) =>
  hasLinks(state, chat) || chat?.members.some(({ linkable }) => linkable === true) === true
