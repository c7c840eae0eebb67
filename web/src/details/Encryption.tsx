import type { Chat } from '../api/types'
import { mayBeReadByServer } from '../server/trust'
import { CopyButton } from '../ui/Copy'
import { Fold } from '../ui/Fold'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

/** A code that is the same on every member's screen, in groups of five digits. */
function Code({ digits, trustsServer }: { digits: string; trustsServer: boolean }) {
  const groups = digits.match(/.{1,5}/g) ?? []
  return (
    <div className="stack-small">
      <h4 id="encryption-code" className="small-title">{t('Encryption code')}</h4>
      <div className="encryption-code" dir="ltr" role="group" aria-labelledby="encryption-code">
        {groups.map((group, at) => (
          // The groups of a code never change their order.
          // oxlint-disable-next-line no-array-index-key
          <code key={at}>{group} </code>
        ))}
      </div>
      <p className="hint">
        {trustsServer
          ? t('All members should see the same code. It changes from time to time.')
          : t('If all members see the same code, no one else can read this chat. The code changes from time to time.')}
      </p>
      <CopyButton text={groups.join(' ')} label={t('Copy code')} />
    </div>
  )
}

/** Says that the chat is encrypted, with a code to check it. */
export function Encryption({ chat }: { chat: Chat }) {
  const trustsServer = mayBeReadByServer(chat)
  const code = chat.epoch_code ?? ''
  return (
    <section className="details-part" aria-labelledby="encryption">
      <h3 id="encryption"><Icon name="lock" /> {t('End-to-end encrypted')}</h3>
      <p className="hint">{trustsServer ? t('Only members are given the keys. See also “Servers” below.') : t('Only members can read this chat.')}</p>
      {(chat.post_quantum || code !== '') && (
        <Fold title={t('Details')}>
          {chat.post_quantum && <p className="hint">{t('New messages are also protected against future quantum computers. Earlier ones that a member passes on may not be.')}</p>}
          {code !== '' && <Code digits={code} trustsServer={trustsServer} />}
        </Fold>
      )}
    </section>
  )
}
