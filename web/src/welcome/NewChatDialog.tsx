import { KnownPeople } from '../members/KnownPeople'
import { useSession } from '../shell/context'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { JoinForm } from './JoinForm'
import { StartForm } from './StartForm'

/** Starts or joins another chat. */
export function NewChatDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  const session = useSession()
  return (
    <Dialog open={open} onClose={onClose} title={t('New chat')} first=".choice input" last=".composer-field">
      <KnownPeople
        title={t('Message someone you know')}
        label={(name) => t('Message {name}', { name })}
        onChoose={(account) => void session.createChat('', [account]).then((worked) => worked && onClose())}
      />
      <div className="choices choices-narrow">
        <section className="choice">
          <h3>{t('Start a chat')}</h3>
          <StartForm onDone={onClose} />
        </section>
        <section className="choice">
          <h3>{t('Join a chat')}</h3>
          <JoinForm onDone={onClose} />
        </section>
      </div>
    </Dialog>
  )
}
