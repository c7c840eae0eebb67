import { useCan, useSession, useStore } from '../state/context'
import { changeNetwork, isUnasked, needsConsent, usesOwnMailbox } from '../state/mailbox'
import type { State } from '../state/state'
import { Button } from '../ui/Button'
import { t } from '../words/words'

/** The guest of a chat's own server has never been asked about public relays, and lacks nothing until a chat needs them. */
function lacksConsent(state: State): boolean {
  const { network, returning, rooms } = state
  if (network?.mailboxes !== false) return false
  const chats = Object.values(rooms).map(({ chat }) => chat)
  if (chats.some((chat) => chat.phase === 'live' && needsConsent(chat)) || returning.some(needsConsent)) return true
  const restored = chats.filter(({ problem }) => problem?.code === 'restored') // they name no mailbox yet
  const returnsByServer = returning.some((join) => join.own_mailbox === true) || restored.some(({ members }) => members.some(({ server }) => server !== undefined))
  const hasServer = usesOwnMailbox(state) || returnsByServer
  return !hasServer && (!isUnasked(network) || restored.length > 0)
}

/** Warns, above every screen, while a node without connections may not use mailboxes either, as after a restore. */
export function MailOffWarning() {
  const session = useSession()
  const isOff = useStore(lacksConsent)
  const hasOwn = useStore(usesOwnMailbox)
  if (useCan('connections') || !isOff) return null
  return (
    <div className="banner banner-warn banner-top" role="alert">
      <div className="banner-words">
        <p>
          <strong>{hasOwn ? t('Some chats aren’t sending or receiving.') : t('DeMes isn’t sending or receiving.')}</strong>{' '}
          {t('Messages travel, encrypted, through public servers run by others, which see your IP address, and when and how much is sent.')}
        </p>
        <Button look="primary" onClick={() => void session.attempt(changeNetwork(session, { mailboxes: true }))}>{t('Agree and turn on')}</Button>
      </div>
    </div>
  )
}
