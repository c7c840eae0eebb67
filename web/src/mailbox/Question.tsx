import { type KeyboardEvent, useId, useState } from 'react'
import { useCan, useSession, useStore } from '../state/context'
import { changeNetwork, isUnasked, usesOwnMailbox } from '../state/mailbox'
import { Button } from '../ui/Button'
import { Fold } from '../ui/Fold'
import { t } from '../words/words'

/** Whether the user has yet to answer the question. */
export const useUnasked = () => useStore((state) => isUnasked(state.network))

/** The Enter that has led to the question must not answer it. */
const ignoreHeldKey = (event: KeyboardEvent) => void (event.repeat && event.key === 'Enter' && event.preventDefault())

interface QuestionProps {
  takesFocus?: boolean
  /** Is called once the node has the answer. */
  onAnswer?: (yes: boolean) => void
}

/** The one question about public servers. No public relay is contacted before its Yes. */
export function Question({ takesFocus = false, onAnswer }: QuestionProps) {
  const session = useSession()
  const id = useId()
  const canConnect = useCan('connections')
  const hasOwn = useStore(usesOwnMailbox)
  const [busy, setBusy] = useState(false)
  const answer = async (yes: boolean) => {
    if (busy) return
    setBusy(true)
    if (await session.attempt(changeNetwork(session, { mailboxes: yes }))) onAnswer?.(yes)
    setBusy(false)
  }
  return (
    <div className="mailbox-question" role="group" aria-labelledby={id} aria-describedby={`${id}-about`}>
      <strong id={id}>{t('Deliver messages while you are offline?')}</strong>
      <p id={`${id}-about`}>{t('They wait, encrypted, on public servers that see your IP address and who talks with whom.')}</p>
      {canConnect && <p>{t('No also keeps DeMes off the BitTorrent network.')}</p>}
      <div className="banner-actions">
        <Button look="primary" autoFocus={takesFocus} onKeyDown={ignoreHeldKey} onClick={() => void answer(true)}>{t('Yes')}</Button>
        <Button onClick={() => void answer(false)}>{t('No')}</Button>
      </div>
      <Fold title={t('Details')}>
        <p>{t('Other people run these servers. They also see when and how much is sent, but cannot read messages or names.')}</p>
        <p>{canConnect ? t('With No, messages arrive only while you are online together.') : t('With No, DeMes in a browser can’t send or receive.')}</p>
        {canConnect && <p>{t('With No, DeMes also stays out of the BitTorrent network, where it looks for members and strangers see your IP address.')}</p>}
        {hasOwn && <p>{t('Chats with a server of their own work either way.')}</p>}
      </Fold>
    </div>
  )
}
