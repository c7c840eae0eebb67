import { Api } from '../api/client'
import type { Transport } from '../api/transport'

/** Reports whether the user has yet to give their name and consent. The node starts while they are asked, so a reload finds a profile. */
export async function isNewcomer(transport: Transport): Promise<boolean> {
  const api = new Api(transport)
  try {
    const [node, network] = await Promise.all([api.node(), api.networkSettings()])
    return node.name_guessed === true && node.restored !== true && network.mailboxes_asked === false
  } catch {
    return false // the messenger says what is wrong
  }
}
