/** The invitation in the page's address. */
import { isInstalled } from '../installed/homeScreen'
import { storedAnswers } from '../state/storage'
import { sha256 } from './digest'
import { findInvitation, type Invitation } from './invite'
import { hasSetupLink } from './setupLink'

const usedKey = async ({ link }: Pick<Invitation, 'link'>) => `joined ${await sha256(link)}`

/** Returns the invitation in the address. An app on the Home Screen starts with the same one each time, so there it counts only once. */
export async function invitationInAddress(): Promise<Invitation | null> {
  const invitation = findInvitation(location.hash)
  if (invitation === null || !isInstalled()) return invitation
  return storedAnswers.get(await usedKey(invitation)) ? null : invitation
}

const findSetup = () => (hasSetupLink(location.hash) ? { link: location.hash } : null)

/** Returns the server's setup link in the address, which counts only once too. */
export async function setupLinkInAddress(): Promise<string | null> {
  const setup = findSetup()
  const isUsed = setup !== null && isInstalled() && storedAnswers.get(await usedKey(setup))
  return isUsed ? null : (setup?.link ?? null)
}

/** Removes the fragment from the address bar and the history, and records its invitation as used. */
export async function clearAddress(): Promise<void> {
  const invitation = findInvitation(location.hash) ?? findSetup()
  history.replaceState(history.state, '', location.pathname)
  if (invitation !== null && isInstalled()) storedAnswers.set(await usedKey(invitation))
}
