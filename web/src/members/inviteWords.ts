/** What the invite card says: one sentence that matters most, and the rest for its details. */
import type { Chat, Invite, Network } from '../api/types'
import { isWebLink } from '../text/invitation'
import { formatDate } from '../text/time'
import { t } from '../words/words'
import { isLocalOnly } from './useNetwork'

/** How many people a link lets in. It is the API's default. */
const USES = 10

export interface InviteState {
  chat: Chat
  invite: Invite | null
  network: Network | null
  byMail: boolean
  canConnect: boolean
  /** Whether an invite may make the node ask the BitTorrent network. */
  asksStrangers: boolean
}

const isForBrowsers = ({ chat, invite }: InviteState) => invite !== null && isWebLink(invite.link) && chat.phase === 'live'
const hasUnreachableGuest = ({ chat, network, byMail }: InviteState) => chat.phase === 'live' && !byMail && network?.unreachable_guest === true
const othersDecide = ({ members, me }: Chat) => members.some(({ council, device }) => council && device !== me)

/** Whether some guests can join only once the mailbox is on. */
export const needsMailbox = (state: InviteState) => hasUnreachableGuest(state) || (isForBrowsers(state) && !state.byMail)

function aboutLink(state: InviteState, invite: Invite): (string | false)[] {
  const { chat, byMail, canConnect, network } = state
  const isDirect = !byMail && canConnect
  const forBrowsers = isForBrowsers(state)
  const mayAskLater = othersDecide(chat) || chat.members.some(({ server }) => server?.in_use === true) // a server holds the request
  return [
    forBrowsers && !byMail && t('Guests in a browser need the mailbox.'),
    forBrowsers && byMail && !mayAskLater && t('Guests can join in a browser while you keep DeMes open.'),
    isDirect && isLocalOnly(network) && t('Right now, this link only works on your network.'),
    t('Up to {n} people can use this link until {date}.', { n: USES, date: formatDate(invite.expires_at) }),
    forBrowsers && byMail && mayAskLater && t('Guests can join in a browser. They are told who has to open DeMes to let them in.'),
    byMail && !isWebLink(invite.link) && t('Guests can open this link while you’re offline. They are told who has to open DeMes to let them in.'),
    isDirect && invite.only_here === true && t('This link names only this device. While it is offline, guests wait, unless another member is in their network. Once others have joined, send the invitation again.'),
  ]
}

/** Returns what the user should know, the most important first. */
export function inviteSentences(state: InviteState): string[] {
  const { chat, invite, canConnect, asksStrangers } = state
  const before = canConnect && asksStrangers ? t('To reach your guests, DeMes may show strangers your internet address, but never your messages.') : t('Anyone with the link can join.')
  return [
    hasUnreachableGuest(state) && t('A guest couldn’t connect. Reinvite with a mailbox.'),
    ...(invite === null ? [before] : aboutLink(state, invite)),
    canConnect && chat.members.filter(({ keeper }) => !keeper).length > 1 && t('While you’re offline, the other members can let people in. If too few are online, your guests wait and join later.'),
  ].filter((sentence) => sentence !== false)
}
