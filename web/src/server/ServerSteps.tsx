import type { Chat, Server } from '../api/types'
import { AddKeeper } from '../keeper/AddKeeper'
import { useNames } from '../state/context'
import { t, tRich } from '../words/words'
import { hostOf } from './trust'

/** The steps to a server of the chat's own, through which guests join in a browser. */
export function ServerSteps({ chat }: { chat: Chat }) {
  const keepers = chat.members.filter((member) => member.server !== undefined)
  const server = (keepers.find((keeper) => keeper.online) ?? keepers[0])?.server
  const names = useNames(chat)
  return (
    <>
      {server === undefined && <p className="hint">{t('There is no iPhone app. Your friend can use a computer, or a link that opens in a browser. For that link, this chat needs a server of its own.')}</p>}
      {server === undefined ? <AddKeeper chat={chat} names={names} me={chat.me} isExplained /> : <ExistingServer server={server} />}
      {server !== undefined && <p className="hint">{t('With --site it provides the browser app. Whoever controls it could then take the keys of members who use a browser, and so read the chat.')}</p>}
    </>
  )
}

function ExistingServer({ server }: { server: Server }) {
  const host = <bdi>{hostOf(server)}</bdi>
  return (
    <ol className="server-steps">
      {!server.serves_app && <li>{tRich('Restart the server at {host}, with {option} added to its command.', { host, option: <code dir="ltr">--site</code> })}</li>}
      <li>{tRich('An admin chooses “Use this server”, or enters {address} under “Delivery” → “Browser app” in the chat’s details.', { address: <bdi>{server.origin}</bdi> })}</li>
      <li>{t('Create a new invite link, and send it to your friend.')}</li>
    </ol>
  )
}
