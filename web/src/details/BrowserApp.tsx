import { WebAppForm } from '../account/WebAppForm'
import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { canManage } from '../state/rights'
import { Fold } from '../ui/Fold'
import { t } from '../words/words'

/** A row of a chat's panel: the address of the browser app, which names whom its guests must trust. */
export function BrowserApp({ chat, me }: { chat: Chat; me: string }) {
  const session = useSession()
  const address = chat.web_app ?? ''
  const trust = t('Every member’s invite links open this address. Whoever controls it can read the chats of guests who join there.')
  return (
    <Fold icon="link" title={t('Browser app')} hint={address.replace(/^https:\/\/|\/$/gu, '') || undefined}>
      {address === '' && <p className="hint">{t('This chat has no address, so each member’s links use the one in their own settings, if any.')}</p>}
      {canManage(chat, me)
        ? <WebAppForm address={address} hint={trust} onSave={(typed) => session.api.changeChat(chat.id, { web_app: typed })} />
        : <p className="hint">{address !== '' && trust} {t('Only admins can change this.')}</p>}
    </Fold>
  )
}
