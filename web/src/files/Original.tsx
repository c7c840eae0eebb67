/** What stands in for a photo whose original is not here: the reduced copy from the mailbox, or else the message's preview. */
import type { ChatFile } from '../api/types'
import { useStore } from '../state/context'

export const isOnlyPreview = (file: ChatFile) => file.preview !== undefined && !file.here && /^(?:image|video)\//u.test(file.type)

/** Reports whether a file cannot be read now, by the node's word. */
export const isAwaited = (file: ChatFile) => !file.here && file.waits !== undefined

/** Returns a photo's reduced copy as a file of its own, if this device has only that; otherwise the file. */
export function reducedOr(file: ChatFile): ChatFile {
  const { reduced, waits: _waits, save_as: legal = file.name, ...photo } = file
  if (file.here || reduced?.here !== true) return file
  return { ...photo, ...reduced, type: 'image/jpeg', save_as: `${legal.replace(/\.\w+$/u, '')}.reduced.jpg` }
}

/** Reports whether no other device of a chat is online. */
export function useNobodyOnline(id: string): boolean {
  return useStore(({ rooms: { [id]: room } }) => room?.chat.phase === 'live' && !room.chat.members.some((member) => member.online && member.device !== room.chat.me))
}
