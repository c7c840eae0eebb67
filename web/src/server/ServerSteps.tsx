import { useId } from 'react'
import { NetworkNotice } from '../account/NetworkPart'
import { useRequest } from '../account/useRequest'
import type { Chat } from '../api/types'
import { startServer } from '../keeper/commands'
import { OpenLinks } from '../keeper/OpenLinks'
import { Command } from '../keeper/Steps'
import { createKeeperLink, useOpenLinks } from '../keeper/useOpenLinks'
import { useSession, useStore } from '../shell/context'
import { canManage } from '../state/rights'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

/** The steps to a server of the chat's own, through which guests join in a browser. */
export function ServerSteps({ chat }: { chat: Chat }) {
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
        <li>{t('Install DeMes on a computer that is always on. It needs a name on the internet, and ports 443 and 4001 open.')}</li>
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
