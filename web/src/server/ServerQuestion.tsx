import { useId } from 'react'
import type { Chat, Server } from '../api/types'
import { focusField } from '../chat/focusField'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { ProblemText } from '../ui/ProblemText'
import { t, tRich } from '../words/words'
import { hostOf, keepsList, serverTrust } from './trust'
import { useAnswer } from './useAnswer'

/** The one question to an admin whose chat has been offered a server. */
export function ServerQuestion({ chat, server }: { chat: Chat; server: Server }) {
  const id = useId()
  const { problem, busy, isChecking, answer } = useAnswer(chat, server, focusField)
  return (
    <section className="banner banner-mailbox" aria-labelledby={id}>
      <Icon name="system" />
      <div className="mailbox-question server-words">
        <strong id={id}>{tRich('Use {host} as this chat’s server?', { host: <bdi>{hostOf(server)}</bdi> })}</strong>
        <p>{t('Messages then wait there for members who are offline. It replaces any public servers in this chat. Your setting for public servers stays as it is.')}</p>
        <p id={`${id}-trust`}>{serverTrust(server)} {keepsList()}</p>
        <div className="banner-actions">
          <Button look="primary" aria-disabled={busy} aria-describedby={`${id}-trust`} onClick={() => answer('on')}>{t('Use this server')}</Button>
          <Button aria-disabled={busy} onClick={() => answer('dismiss')}>{t('Not now')}</Button>
        </div>
        {isChecking && <p role="status">{t('Checking the server…')}</p>}
        <ProblemText problem={problem} />
      </div>
    </section>
  )
}
