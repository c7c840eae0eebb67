import type { Chat } from '../api/types'
import { carriesLargeFiles, hasLinks } from './capabilities'
import { useStore } from './context'
import { isStaleChat } from './state'

/** Whether the page hears about a chat from its node. */
export function useIsConnected(chat: Chat): boolean {
  return useStore((state) => state.connection !== 'lost' && !isStaleChat(state, chat.id))
}

export const useHasLinks = (chat: Chat) => useStore((state) => hasLinks(state, chat))
export const useCarriesLargeFiles = (chat: Chat) => useStore((state) => carriesLargeFiles(state, chat))

/** Whether the page knows who is online and who hosts. It has that from its node, which needs links for it: in the given chat, or else in all. */
export function useKnowsPresence(chat?: Chat): boolean {
  return useStore((state) => state.connection !== 'lost' && hasLinks(state, chat))
}
