import type { Lock } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { t, type Text } from '../words/words'
import { PassphrasePart } from './PassphrasePart'

const PROTECTED: Record<string, Text> = {
  passphrase: 'Your passphrase protects your chats on this device.',
  keychain: 'Your chats are encrypted, and open while you’re logged in to this computer.',
}

/** Says what protects the chats on this device, and sets the passphrase. */
export function LockPart({ lock, onDone }: { lock: Lock; onDone: () => void }) {
  const session = useSession()
  return (
    <section className="account-part" aria-labelledby="account-lock">
      <h3 id="account-lock">{t('Passphrase')}</h3>
      <p>{t(PROTECTED[lock.key] ?? 'Your chats are encrypted, but the key is stored next to them. Set a passphrase to protect them from anyone who can read your files.')}</p>
      <PassphrasePart lock={lock} onDone={onDone} />
      {lock.has_passphrase && (
        <Button icon="lock" onClick={() => void session.lock()}>{t('Lock now')}</Button>
      )}
    </section>
  )
}
