/** What the page says that keepers and servers can learn. */
import type { Chat, Member, Server } from '../api/types'
import { harmlessLine } from '../text/harmless'
import { t } from '../words/words'

export const hostOf = ({ origin }: Pick<Server, 'origin'>) => harmlessLine(origin.replace(/^https?:\/\//u, ''))

export function serverTrust(server: Server): string {
  return server.serves_app
    ? t('It provides the browser app. Whoever controls it could take the keys of members who use a browser, and so read the chat.')
    : t('It sees who writes when, and has no key that opens messages.')
}

/** Ends each question about a server. */
export const keepsList = () => t('It also keeps your list of chats, locked with your 24 words, until you withdraw that in the settings.')

export const homeServerTrust = (server: Server) =>
  `${t('It sees who is in each chat, who writes when, and the size of files.')} ${server.serves_app ? serverTrust(server) : t('It has no key that opens messages.')}`

/** Reports whether a keeper may serve the browser app. Its offer may not have reached this device yet. */
const mayServeApp = (chat: Chat, keeper: Member) => keeper.server?.serves_app ?? (chat.web_app ?? '') !== ''

export const mayBeReadByServer = (chat: Chat) => chat.members.some((member) => member.keeper && mayServeApp(chat, member))
