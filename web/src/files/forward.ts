import type { Api } from '../api/client'
import type { ChatFile, Message } from '../api/types'
import { mayTellPlace, placeQuestion } from './place'

const ignore = () => undefined

/** Sends a message's files to another chat, whose members get keys of their own. Photos and videos lose their place. */
export async function forwardFiles(api: Api, message: Message, files: readonly ChatFile[], to: string): Promise<void> {
  const { signal } = new AbortController()
  const ids: string[] = []
  for (const file of files) {
    // One after the other, so that only one is in memory.
    // oxlint-disable-next-line no-await-in-loop
    const stored = await api.upload({ ...file, content: await api.readFile(message.chat, file, ignore, signal) }, ignore, signal)
    if (!mayTellPlace(stored.place) || confirm(placeQuestion(file.name))) ids.push(stored.id)
  }
  if (ids.length > 0) await api.sendFiles(to, crypto.randomUUID(), ids, { caption: message.text })
}
