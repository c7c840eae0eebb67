import { useState } from 'react'
import type { Server } from '../api/types'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t, tRich } from '../words/words'
import { hostOf } from './trust'

/** Says that a server's operator has dropped the chat. Closing hides it until the chat is opened again. */
export function ServerDropped({ server }: { server: Server }) {
  const [isClosed, setClosed] = useState(false)
  if (isClosed) return null
  return (
    <section className="banner banner-mailbox" role="status">
      <Icon name="system" />
      <div className="mailbox-question server-words">
        <strong>{tRich('{host} no longer carries this chat', { host: <bdi>{hostOf(server)}</bdi> })}</strong>
        <p>{t('Whoever runs the server has deleted the chat there. Your messages stay on this device. New ones no longer arrive through that server.')}</p>
        <div className="banner-actions">
          <Button onClick={() => setClosed(true)}>{t('Close')}</Button>
        </div>
      </div>
    </section>
  )
}
