import { type ReactNode, useState } from 'react'
import type { Chat } from '../api/types'
import { useStore } from '../state/context'
import { useKnowsPresence } from '../state/presence'
import { usesMailbox } from '../state/mailbox'
import { allUseMailbox, unreachableAdvice, unreachableTitle } from '../state/unreachable'
import { Button, IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { laterDialog, soon } from '../ui/later'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'

const MailboxOffer = soon(async () => (await import('../mailbox/MailboxOffer')).MailboxOffer)
const KeeperGuide = laterDialog(async () => (await import('../keeper/KeeperGuide')).KeeperGuide)

interface UnreachableLineProps {
  chat: Chat
  names: Map<string, string>
  children?: ReactNode
}

/** Says whose networks cannot connect to this one, and offers what helps. Otherwise, or once it is dismissed, it shows its children. */
export function UnreachableLine({ chat, names, children }: UnreachableLineProps) {
  const knows = useKnowsPresence()
  const byMail = useStore((state) => usesMailbox(state, chat))
  const [dismissed, setDismissed] = useState<string | null>(null)
  const [guiding, setGuiding] = useState(false)
  const isOpen = chat.phase === 'live' && chat.request === undefined && chat.blocked !== true
  const title = knows && isOpen ? unreachableTitle(chat, names) : null
  const dismiss = () => {
    setDismissed(title)
    if (!isTouchScreen()) document.querySelector<HTMLElement>('.composer-field')?.focus() // the pressed button is gone
  }
  return (
    <>
      {title === null || title === dismissed ? children : (
        <section className={`banner banner-unreachable${byMail && allUseMailbox(chat) ? '' : ' banner-warn'}`} aria-label={t('Networks that can’t connect')}>
          <Icon name="unlink" />
          <div className="banner-words">
            <p role="status"><strong>{title}</strong> {unreachableAdvice(chat, byMail)}</p>
            <div className="banner-actions">
              <MailboxOffer chat={chat} />
              <Button aria-haspopup="dialog" onClick={() => setGuiding(true)}>{t('Add an always-on computer')}</Button>
            </div>
          </div>
          <IconButton label={t('Dismiss')} icon="close" onClick={dismiss} />
        </section>
      )}
      <KeeperGuide chat={chat} names={names} me={chat.me} open={guiding} onClose={() => setGuiding(false)} />
    </>
  )
}
