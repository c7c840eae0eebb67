import { useSession } from '../state/context'
import { changeNetwork } from '../state/mailbox'
import { t } from '../words/words'
import { WebAppForm } from './WebAppForm'

/** This device's address of the browser app: the default and the fallback for its chats. */
export function WebAppPart({ address }: { address: string }) {
  const session = useSession()
  const hint = t('Your new chats get it, and your links open it where a chat has none. Whoever controls it can read the chats of guests who join there. Leave it empty for none.')
  return <WebAppForm address={address} hint={hint} onSave={(typed) => changeNetwork(session, { web_app: typed })} />
}
