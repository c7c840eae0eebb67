import { useId } from 'react'
import { NetworkNotice } from '../account/NetworkPart'
import { useRequest } from '../account/useRequest'
import type { Chat, Server } from '../api/types'
import { startServer } from '../keeper/commands'
import { OpenLinks } from '../keeper/OpenLinks'
import { Command } from '../keeper/Steps'
import { createKeeperLink, useOpenLinks } from '../keeper/useOpenLinks'
import { useSession, useStore } from '../state/context'
import { canManage } from '../state/rights'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { t, tRich } from '../words/words'
import { hostOf } from './trust'

/** The steps to a server of the chat's own, through which guests join in a browser. */
export function ServerSteps({ chat }: { chat: Chat }) {
  const keepers = chat.members.filter((member) => member.server !== undefined)
  const server = (keepers.find((keeper) => keeper.online) ?? keepers[0])?.server
  return (
    <>
      {server === undefined ? <NewServer chat={chat} /> : <ExistingServer server={server} />}
      <p className="hint">{t('With --site it provides the browser app. Whoever controls it could then take the keys of members who use a browser, and so read the chat.')}</p>
    </>
  )
}

function ExistingServer({ server }: { server: Server }) {
  const host = <bdi>{hostOf(server)}</bdi>
  return (
    <ol className="server-steps">
      {!server.serves_app && <li>{tRich('Restart the server at {host}, with {option} added to its command.', { host, option: <code dir="ltr">--site</code> })}</li>}
      <li>{tRich('An admin chooses “Use this server”, or enters {address} under “Browser app” in the chat’s details.', { address: <bdi>{server.origin}</bdi> })}</li>
      <li>{t('Create a new invite link, and send it to your friend.')}</li>
    </ol>
  )
}

function NewServer({ chat }: { chat: Chat }) {
  const session = useSession()
  const notice = useId()
  const { problem, busy, run } = useRequest()
  const { links, cancel } = useOpenLinks(chat)
  const made = useStore((state) => state.rooms[chat.id]?.keeperLink?.invite)
  const isOpen = made !== undefined && links?.some(({ id }) => id === made.id) !== false
  const start = t('Run this there, with its name in place of chat.example.org:')
  return (
    <>
      <p className="hint">{t('They can join in a browser, once this chat has a server of its own.')}</p>
      <ol className="server-steps">
        <li>{t('Install DeMes on a computer that is always on. It needs a name on the internet, and open ports: 443 for TCP, and 4001 for UDP and TCP.')}</li>
        <li>
          <p>{t('Create a link that lets it into this chat.')}</p>
          {!isOpen && (
            <>
              <Button icon="link" aria-disabled={busy} aria-describedby={notice} onClick={() => void (busy || run(() => createKeeperLink(session, chat)))}>{t('Create a link for the server')}</Button>
              <NetworkNotice id={notice} />
            </>
          )}
          <ProblemText problem={problem} />
          <OpenLinks links={links} cancel={cancel} />
        </li>
        <li>{isOpen ? <Command takesFocus label={start} text={startServer(made.link)} /> : <><p>{start}</p><code dir="ltr">{startServer('LINK')}</code></>}</li>
        <li>{canManage(chat, chat.me) ? t('Stay online. When this chat asks, choose “Use this server”.') : t('Stay online until it has joined. Then an admin chooses “Use this server”.')}</li>
        <li>{t('Create a new invite link, and send it to your friend.')}</li>
      </ol>
    </>
  )
}
