import { inApp } from '../android/port'
import { t } from '../words/words'

/** The default profile's folder on each system. A locked node does not report its own. */
const FOLDERS = { Windows: '%LOCALAPPDATA%\\demes\\default', macOS: '~/Library/Application Support/demes/default', Linux: '~/.local/share/demes/default' }

/** Explains how to recover the account after the passphrase is forgotten. */
export function StartAgain() {
  return (
    <div className="stack-small hint start-again">
      <p>{t('Then no one can open these chats. With your 24 words or your backup file, you can start again with your account.')}</p>
      {inApp() ? <p>{t('Clear the storage of DeMes in Android’s settings. That deletes the chats on this phone.')}</p> : (
        <>
          <p>{t('Quit DeMes, and rename the folder with its data. It is usually here:')}</p>
          <ul dir="ltr">{Object.entries(FOLDERS).map(([system, folder]) => <li key={system}>{system}: <code>{folder}</code></li>)}</ul>
        </>
      )}
      <p>{t('Then open DeMes, and choose “I already use DeMes”.')}</p>
    </div>
  )
}
