import type { Message } from '../api/types'
import { useStore } from '../shell/context'
import { authorOf, people } from '../state/people'
import { fullTime } from '../text/time'
import { Dialog } from '../ui/Dialog'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { useLastValue } from '../ui/useLastValue'
import { t } from '../words/words'

interface MessageInfoProps {
  message: Message
  names: Map<string, string>
  me: string
}

/** Lists who has received and read a message. That is only known once it is settled. */
export function Recipients({ message, names, me }: MessageInfoProps) {
  const chat = useStore((state) => state.rooms[message.chat]?.chat)
  const { position } = message
  if (position === null || chat === undefined) return null
  const others = people(chat, me).filter((person) => person.account !== authorOf(chat, message))
  return (
    <ul className="recipients">
      {others.map(({ account, primary, you, held, read }) => (
        <li key={account}>
          <Icon name={held >= position ? (read >= position ? 'checks' : 'check') : 'clock'} />
          <Name you={you}>{names.get(primary.device) ?? ''}</Name>
          <span className="hint">{held < position ? t('Not delivered yet') : read >= position || you ? t('Read') : t('Delivered')}</span>
        </li>
      ))}
    </ul>
  )
}

/** Shows the times of a message and who has received it. */
export function InfoDialog({ message, onClose, ...rest }: Omit<MessageInfoProps, 'message'> & { message: Message | null; onClose: () => void }) {
  const shown = useLastValue(message)
  return (
    <Dialog open={message !== null} onClose={onClose} title={t('Message info')}>
      {shown !== null && (
        <>
          <dl className="facts">
            <div><dt>{t('Sent')}</dt><dd>{fullTime(shown.sent_at)}</dd></div>
            {shown.edited_at !== undefined && <div><dt>{t('Edited')}</dt><dd>{fullTime(shown.edited_at)}</dd></div>}
            {shown.expires_at !== undefined && <div><dt>{t('Disappears')}</dt><dd>{fullTime(shown.expires_at)}</dd></div>}
          </dl>
          <Recipients message={shown} {...rest} />
        </>
      )}
    </Dialog>
  )
}
