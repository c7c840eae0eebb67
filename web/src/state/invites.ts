/** The invite links that this page has made. Each new one is an entry in its chat, so a valid one is used again. */
import type { Api } from '../api/client'
import { problemOf } from '../api/request'
import type { Invite } from '../api/types'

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

  async get(api: Api, chat: string): Promise<Invite> {
    const known = this.#made.get(chat)
    const good = known !== undefined && Date.parse(known.expires_at) - Date.now() > MARGIN_MS
    const invite = (good ? await again(api, chat, known) : null) ?? await api.invite(chat)
    this.#made.set(chat, invite)
    return invite
  }

  forget(chat: string): void {
    this.#made.delete(chat)
  }
}
