/** The invite links that this page has made. Each new one is an entry in its chat, so a valid one is used again. */
import type { Api } from '../api/client'
import { problemOf } from '../api/request'
import type { Chat, Invite } from '../api/types'

/** What a link's guests get of earlier times: nothing; shared imports and what the founder wrote alone; or everybody's messages. */
const GUESTS_READ = ['nothing', 'past', 'history'] as const
export type GuestsRead = (typeof GUESTS_READ)[number]

/** Returns what a new link grants, by the chat's setting. */
export function guestsRead({ settings }: Chat): GuestsRead {
  if (settings.history === true) return 'history'
  return settings.without_past === true ? 'nothing' : 'past'
}

/** A link is shown again if it is valid for at least this long. */
const MARGIN_MS = 24 * 3_600_000

/** Returns a link with today's members; null if it was cancelled or is used up. */
async function again(api: Api, chat: string, known: Invite): Promise<Invite | null> {
  try {
    return await api.inviteAgain(chat, known.link)
  } catch (error) {
    if (problemOf(error).code === 'unknown-invite') return null
    throw error
  }
}

export class Invites {
  readonly #made = new Map<string, Invite>()

  async get(api: Api, chat: string, reads: GuestsRead): Promise<Invite> {
    const kind = `${chat} ${reads}`
    const known = this.#made.get(kind)
    const good = known !== undefined && Date.parse(known.expires_at) - Date.now() > MARGIN_MS
    const invite = (good ? await again(api, chat, known) : null) ?? await api.invite(chat, { history: reads === 'history' })
    this.#made.set(kind, invite)
    return invite
  }

  forget(chat: string): void {
    for (const reads of GUESTS_READ) this.#made.delete(`${chat} ${reads}`)
  }
}
