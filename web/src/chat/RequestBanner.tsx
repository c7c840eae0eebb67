import { useState } from 'react'
import { AnewNote } from '../anew/AnewNote'
import type { Chat, Named } from '../api/types'
import { BlockDialog } from '../members/BlockDialog'
import { useSession, usePersonName } from '../state/context'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t, tRich } from '../words/words'
import { DeleteChatDialog } from './DeleteChatDialog'

/** Asks whether the user wants a chat into which somebody else has put them. */
export function RequestBanner({ chat, by }: { chat: Chat; by: Named }) {
  const nameOf = usePersonName()
  const session = useSession()
  const [asking, setAsking] = useState<'delete' | 'block' | null>(null)
  const close = () => setAsking(null)
  return (
    <div className="banner">
      <Icon name="info" />
      <div className="banner-words">
        <p>
          <strong>{tRich('{name} added you to this chat.', { name: <bdi>{nameOf(by)}</bdi> })}</strong>{' '}
          {t('Until you accept or write, it notifies you once at most, and nobody sees whether you read or type.')}
        </p>
        {chat.anew !== undefined && <AnewNote anew={chat.anew} />}
        <div className="banner-actions">
          <Button look="primary" onClick={() => void session.attempt(session.api.accept(chat.id))}>{t('Accept')}</Button>
          <Button onClick={() => setAsking('delete')}>{chat.anew === undefined ? t('Delete') : t('Decline')}</Button>
          <Button onClick={() => setAsking('block')}>{t('Block')}</Button>
        </div>
      </div>
      <DeleteChatDialog chat={chat} open={asking === 'delete'} onClose={close} />
      <BlockDialog person={by} request={chat.id} open={asking === 'block'} onClose={close} />
    </div>
  )
}
