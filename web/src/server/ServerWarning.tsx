import { useState } from 'react'
import type { Server } from '../api/types'
import { formatDate } from '../text/time'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t, tRich } from '../words/words'
import { hostOf } from './trust'

/** Warns that a server's space or certificate runs out. Closing hides it until the warning changes or the chat is opened again. */
export function ServerWarning({ server }: { server: Server }) {
  const [closed, setClosed] = useState('')
  const warning = [server.room, server.certificate_ends].join()
  if (closed === warning) return null
  const host = <bdi>{hostOf(server)}</bdi>
  return (
    <section className="banner banner-mailbox" role="status">
      <Icon name="system" />
      <div className="mailbox-question server-words">
        {server.room === 'low' && <strong>{tRich('{host} is nearly full', { host })}</strong>}
        {server.room === 'full' && <strong>{tRich('{host} is full', { host })}</strong>}
        {server.certificate_ends !== undefined && (
          <strong>{tRich('Without a new certificate, {host} works only until {date}', { host, date: formatDate(server.certificate_ends) })}</strong>
        )}
        <p>{tRich('Tell whoever runs the server. There, {command} says what to do.', { command: <code dir="ltr">demes node doctor</code> })}</p>
        <div className="banner-actions">
          <Button onClick={() => setClosed(warning)}>{t('Close')}</Button>
        </div>
      </div>
    </section>
  )
}
